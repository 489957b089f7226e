/// How far the download of an image is.
public enum PullEvent: Sendable, Equatable {
    /// The progress of one layer.
    public enum Layer: Sendable, Equatable {
        case isHere
        case waits
        /// Bytes.
        case downloading(done: Int64, of: Int64)
        case downloaded
        case unpacking
        case finished
    }

    /// The manifest is here; its digest.
    case found(ContentDigest)
    /// A layer, by the digest of its blob.
    case layer(ContentDigest, Layer)
    /// A notice about unexpected delays.
    case notice(String)
}
