/// Why the node's proxy does not do what it should, in words for its administrator.
struct ProxyError: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}
