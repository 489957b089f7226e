import Platform

/// A part of a request with members that clients send and that change nothing here.
public protocol AcceptsWithoutEffect: Decodable {
    /// Their names: what is so anyway, and what clients were shown and send back.
    static var acceptedWithoutEffect: Set<String> { get }
}

/// How the JSON of requests is read, whatever the route.
///
/// The case of members' names does not matter, as for Docker and Consul. A member that the model does not know is refused by
/// its name unless it says nothing (null, false, 0, `""`, `default` or empty): no setting is ignored silently.
public enum RequestJSON {
    /// - Throws: `HTTPError` 400 for what is no such JSON, 501 that names a member which is not supported.
    public static func decode<Value: Decodable>(_ type: Value.Type, from bytes: [UInt8]) throws(HTTPError) -> Value {
        let document = try document(bytes)
        if let twice = document.lookalikeName { throw HTTPError(.badRequest, "\(twice). Use one of them") }
        let value = try read(type, from: document)
        if let unread = document.firstUnreadField { throw unsupported(unread) }
        return value
    }

    /// Some members of a request that another reader gets as a whole, and reads in the same way.
    ///
    /// - Throws: `HTTPError` 400 for what is no such JSON.
    public static func peek<Value: Decodable>(_ type: Value.Type, into bytes: [UInt8]) throws(HTTPError) -> Value {
        try read(type, from: try document(bytes))
    }

    /// Says that a setting does not exist yet.
    public static func unsupported(_ name: String) -> HTTPError {
        HTTPError(.notImplemented, "\(name.prefix(200)) is not supported yet. Leave it out")
    }

    private static func document(_ bytes: [UInt8]) throws(HTTPError) -> RequestDocument {
        guard !bytes.isEmpty else { throw HTTPJSON.emptyBody }
        do {
            return try RequestDocument(bytes) { ($0 as? any AcceptsWithoutEffect.Type)?.acceptedWithoutEffect ?? [] }
        } catch {
            throw HTTPJSON.refusal(of: error)
        }
    }

    private static func read<Value: Decodable>(_ type: Value.Type, from document: RequestDocument) throws(HTTPError)
        -> Value
    {
        do { return try document.decode(type) } catch { throw HTTPJSON.refusal(of: error) }
    }
}
