public import Platform

/// A search that is invalid, or a block that cannot be written or read.
public struct LogsError: MalformedBytesError, CustomStringConvertible {
    public let description: String

    init(_ message: String) { description = message }

    /// Says what is wrong with stored bytes.
    public static func malformed(_ message: String) -> LogsError { LogsError(message) }
}
