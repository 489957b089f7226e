/// A header field of HTTP/2. Its name is in lower case, and begins with a colon where it is part of the request or status line.
public struct HeaderField: Hashable, Sendable {
    public var name: String
    public var value: String

    public init(_ name: String, _ value: String) {
        self.name = name
        self.value = value
    }
}

extension [HeaderField] {
    /// The first value of that name.
    public subscript(_ name: String) -> String? { first { $0.name == name }?.value }
}
