import HTTP
import Platform

/// JSON for people, as Consul writes it for `?pretty`: four spaces for each level, and a line feed at the end.
enum JSONIndent {
    /// The answer with its JSON indented; a stream and other content as they are.
    nonisolated(nonsending) static func indented(_ response: HTTPResponse) async throws -> HTTPResponse {
        guard let length = response.body.length, length > 0,
            response.headers["Content-Type"]?.hasPrefix("application/json") == true
        else { return response }
        var response = response
        response.body = HTTPBody(indented(try await response.body.collect(upTo: length)))
        return response
    }

    static func indented(_ json: [UInt8]) -> [UInt8] { JSON.indented(json, by: 4, colon: ": ") + [UInt8(ascii: "\n")] }
}
