/// A frame of the Engine API's multiplexed stream: the stream's number, three zero bytes, the length as 32 bits big endian,
/// and so many bytes.
public enum RawStreamFrame {
    public static let contentType = "application/vnd.docker.multiplexed-stream"
    /// Content type of a TTY's unframed bytes, and before API 1.42 also of framed ones.
    public static let rawContentType = "application/vnd.docker.raw-stream"

    /// Appends the header for so many bytes; 1 is stdout, 2 stderr.
    public static func appendHeader(_ stream: LogStream, length: Int, to frames: inout [UInt8]) {
        frames.append(stream == .stdout ? 1 : 2)
        frames.append(0)
        frames.append(0)
        frames.append(0)
        withUnsafeBytes(of: UInt32(truncatingIfNeeded: length).bigEndian) { frames.append(contentsOf: $0) }
    }

    /// A whole frame.
    public static func encode(_ stream: LogStream, _ bytes: [UInt8]) -> [UInt8] {
        var frame: [UInt8] = []
        frame.reserveCapacity(8 + bytes.count)
        appendHeader(stream, length: bytes.count, to: &frame)
        frame += bytes
        return frame
    }
}
