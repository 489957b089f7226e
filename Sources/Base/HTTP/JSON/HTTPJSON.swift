import Platform

/// JSON bodies, and their errors as HTTP answers.
public enum HTTPJSON {
    /// Bytes of a request's JSON unless a handler says otherwise.
    public static let defaultLimit = 4 << 20

    /// - Throws: `HTTPError` 400 that names the member and what is wrong with it.
    public static func decode<T: Decodable>(_ type: T.Type, from bytes: [UInt8]) throws(HTTPError) -> T {
        guard !bytes.isEmpty else { throw emptyBody }
        do {
            return try JSON.decode(type, from: bytes)
        } catch {
            throw refusal(of: error)
        }
    }

    static let emptyBody: HTTPError = HTTPError(.badRequest, "the body must be JSON, but it is empty")

    /// Begins the message of an error in the syntax or the types of a body, as in Docker's API.
    public static let invalid = "invalid JSON"

    /// The answer to a request whose JSON could not be read.
    static func refusal(of error: any Error) -> HTTPError {
        if let error = error as? HTTPError { return error }
        let reason = (error as? DecodingError)?.reason ?? "\(error)"
        return HTTPError(.badRequest, "\(invalid): \(reason)", cause: nil)
    }

    /// `{"message":"...","reason":"..."}` and a line feed.
    static func message(_ text: String, reason: String? = nil) -> [UInt8] {
        let reason = reason.map { ",\"reason\":\(JSON.quoted($0))" } ?? ""
        return Array("{\"message\":\(JSON.quoted(text))\(reason)}\n".utf8)
    }
}

extension HTTPResponse {
    /// An answer in JSON.
    public static func json(_ value: some Encodable, status: HTTPStatus = .ok) throws -> HTTPResponse {
        HTTPResponse(status, headers: ["Content-Type": "application/json"], body: HTTPBody(try JSON.encode(value)))
    }

    /// The whole body as JSON; for a client.
    ///
    /// - Throws: `HTTPError`; 502 for a body that is not what was expected.
    public nonisolated(nonsending) func decode<T: Decodable>(_ type: T.Type, upTo limit: Int = 64 << 20) async throws
        -> T
    {
        let bytes = try await body.collect(upTo: limit)
        do {
            return try HTTPJSON.decode(type, from: bytes)
        } catch {
            throw HTTPError(.badGateway, "unexpected response from the server: \(error.message)")
        }
    }
}

extension HTTPRequest {
    /// The whole body as JSON, by the rules of `RequestJSON`.
    ///
    /// - Throws: `HTTPError` 400 that names the problem, 413 beyond `limit` bytes, 501 for what is not supported.
    public nonisolated(nonsending) func decode<T: Decodable>(_ type: T.Type, upTo limit: Int = HTTPJSON.defaultLimit)
        async throws -> T
    {
        try RequestJSON.decode(type, from: try await body.collect(upTo: limit))
    }

    /// The same, nil for an empty body.
    public nonisolated(nonsending) func decodeIfPresent<T: Decodable>(
        _ type: T.Type, upTo limit: Int = HTTPJSON.defaultLimit
    ) async throws -> T? {
        let bytes = try await body.collect(upTo: limit)
        return bytes.isEmpty ? nil : try RequestJSON.decode(type, from: bytes)
    }
}
