/// A header field of HTTP/2. Its name is in lower case, and begins with a colon where it is part of the request or status line.
public struct HeaderField: Hashable, Sendable {
    public var name: String
    public var value: String

    public init(_ name: String, _ value: String) {
        self.name = name
        self.value = value
    }

    /// Its size as tables count it (RFC 7541, section 4.1).
    var size: Int { name.utf8.count + value.utf8.count + 32 }
}

extension [HeaderField] {
    /// The first value of that name.
    public subscript(_ name: String) -> String? { first { $0.name == name }?.value }
}
