/// How far the upload of an image is.
public enum PushEvent: Sendable, Equatable {
    /// The progress of one layer.
    public enum Layer: Sendable, Equatable {
        case waits
        /// The registry has it already.
        case isThere
        /// The registry took it over from another of its repositories.
        case mounted(from: String)
        /// Bytes.
        case uploading(done: Int64, of: Int64)
        case finished
    }

    /// A layer, by the digest of its blob.
    case layer(ContentDigest, Layer)
    /// A tag has its manifest; size in bytes.
    case tagged(String, ContentDigest, size: Int)
    /// A notice about unexpected delays.
    case notice(String)
}
