import Platform

/// Why an image could not be read, stored or removed: a code, a message that names the object, and the cause.
public struct ImageError: Error, Sendable, CustomStringConvertible {
    /// The kind of error, for callers that decide by it.
    public enum Code: String, Sendable {
        case notFound
        /// The name is taken, or the image is in use.
        case conflict
        /// The caller's input is malformed.
        case invalid
        /// Content does not match its digest, or an archive is damaged.
        case corrupt
        /// A named limit was passed.
        case tooLarge
        /// This machine cannot do it.
        case unsupported
        /// The disk is full.
        case diskFull
        /// A registry or another node wants to know who asks, or does not allow it.
        case denied
        /// A registry or another node cannot be reached, or refuses to answer now.
        case unavailable
        /// A connection ended while it was in use: the same may work at once.
        case interrupted
    }

    public let code: Code
    public let message: String
    /// The underlying error's text, if there is one.
    public let cause: String?
    /// True if a registry has answered that it limits the requests or is out of order.
    public var isRegistryBusy = false

    public init(_ code: Code, _ message: String, cause: (any Error)? = nil) {
        self.code = code
        self.message = message
        self.cause = cause.map { ($0 as? DecodingError)?.reason ?? String(describing: $0) }
    }

    /// Wraps any error for users; an `ImageError` stays as it is.
    init(wrapping error: any Error, _ purpose: String) {
        switch error {
        case let error as ImageError: self = error
        case let error as SystemError where error.isDiskFull:
            self.init(
                .diskFull, "\(purpose): no space left on device. Free some, for example with 'clusterctl image prune'")
        default: self.init(.invalid, purpose, cause: error)
        }
    }

    /// Whether an error of any kind says that the disk is full.
    static func isDiskFull(_ error: any Error) -> Bool {
        (error as? ImageError)?.code == .diskFull || (error as? SystemError)?.isDiskFull == true
    }

    public var description: String {
        guard let cause else { return message }
        return "\(message): \(cause)"
    }
}
