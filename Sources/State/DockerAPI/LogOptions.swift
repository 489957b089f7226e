public import Platform

/// Which of a container's two outputs a line was written to.
public enum LogStream: String, Codable, Sendable { case stdout, stderr }

/// Which lines of a log are wanted.
public struct LogOptions: Codable, Sendable, Equatable {
    public var stdout: Bool
    public var stderr: Bool
    public var follow: Bool
    /// The last so many lines; nil means all.
    public var tail: Int?
    public var since: Timestamp?
    public var until: Timestamp?

    public init(
        stdout: Bool = true, stderr: Bool = true, follow: Bool = false, tail: Int? = nil, since: Timestamp? = nil,
        until: Timestamp? = nil
    ) {
        self.stdout = stdout
        self.stderr = stderr
        self.follow = follow
        self.tail = tail
        self.since = since
        self.until = until
    }

    /// Whether lines of this stream are wanted.
    public func wants(_ stream: LogStream) -> Bool { stream == .stdout ? stdout : stderr }
}
