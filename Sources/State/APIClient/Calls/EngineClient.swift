package import HTTP
import Model
package import Platform

/// Calls the Engine API: `clusterctl` over a socket, and the leader within its own process.
package struct EngineClient: Sendable {
    /// Bytes of an answer that is held as a whole.
    package static let answerLimit = 64 << 20

    /// The daemon that is called, for messages.
    package let peer: String
    /// The first segment of paths. If it is empty, an engine answers in its newest version of the API.
    package var defaultAPI = "v\(EngineAPI.newest)"
    private let commonHeaders: [String: String]
    private let transport: @Sendable (HTTPRequest) async throws -> HTTPResponse
    private let unreachable: @Sendable (any Error, HTTPMethod) -> any Error

    /// - Parameters:
    ///   - headers: sent with every request.
    ///   - unreachable: turns an error of the transport into the one that callers get.
    package init(
        peer: String, headers: [String: String],
        transport: @escaping @Sendable (HTTPRequest) async throws -> HTTPResponse,
        unreachable: @escaping @Sendable (any Error, HTTPMethod) -> any Error
    ) {
        self.peer = peer
        commonHeaders = headers
        self.transport = transport
        self.unreachable = unreachable
    }

    /// Sends a request and returns its answer while that still comes in.
    ///
    /// - Parameters:
    ///   - path: its segments, encoded here; slashes in them stand, as those of images and keys.
    ///   - api: what the path begins with, another API's where it is not the Engine's.
    ///   - accepting: statuses from 400 up that are no errors here.
    /// - Throws: `EngineError` for an answer that is an error, `Failure` where the daemon is not reached.
    package func open(
        _ method: HTTPMethod, _ path: [String], query: [(String, String?)] = [], headers: HTTPHeaders = HTTPHeaders(),
        body: HTTPBody = .empty, api: String? = nil, accepting: [Int] = []
    ) async throws -> HTTPResponse {
        let request = request(method, path, query, headers, body, api ?? defaultAPI)
        let response: HTTPResponse
        do { response = try await transport(request) } catch { throw unreachable(error, method) }
        guard response.status.code >= 400, !accepting.contains(response.status.code) else { return response }
        throw await Self.failure(response)
    }

    /// Sends a POST request that makes the connection a raw stream.
    ///
    /// - Throws: as `open`.
    package func upgrade(
        _ path: [String], query: [(String, String?)], json: (any Encodable & Sendable)?,
        by upgrader: (HTTPRequest) async throws -> HTTPUpgrade
    ) async throws -> any ByteStream {
        let body = try json.map { HTTPBody(try JSON.encode($0)) } ?? .empty
        let request = request(
            .post, path, query, ["Content-Type": "application/json"], body, defaultAPI)
        let upgrade: HTTPUpgrade
        do { upgrade = try await upgrader(request) } catch { throw unreachable(error, .get) }
        guard let stream = upgrade.stream else { throw await Self.failure(upgrade.response) }
        return stream
    }

    private func request(
        _ method: HTTPMethod, _ path: [String], _ query: [(String, String?)], _ headers: HTTPHeaders,
        _ body: HTTPBody, _ api: String
    ) -> HTTPRequest {
        // The name of an image keeps its slashes. That of a volume, and the path of a folder, must stay one part.
        let isOfVolume = path.starts(with: ["cluster", "volumes"])
        let parts = path.map {
            isOfVolume || $0.hasPrefix(bytes: "/") ? PercentCoding.encode($0) : PercentCoding.encodePath($0)
        }
        let target = (api.isEmpty ? "/" : "/\(api)/") + parts.joined(separator: "/")
        var headers = headers
        for (name, value) in commonHeaders { headers[name] = value }
        return HTTPRequest(method, target, query: query, headers: headers, body: body)
    }

    private static func failure(_ response: HTTPResponse) async -> EngineError {
        let bytes = (try? await response.body.collect(upTo: 1 << 20)) ?? []
        let answer = try? HTTPJSON.decode(JSONValue.self, from: bytes)
        // Other servers answer with text.
        let text = answer?["message"]?.text ?? String(decoding: bytes.prefix(4096), as: UTF8.self)
        return EngineError(
            status: response.status.code, message: text.isEmpty ? "\(response.status)" : Terminal.harmless(text),
            reason: answer?["reason"]?.text)
    }

    /// Sends a request with JSON or nothing in it; returns the whole answer.
    @discardableResult
    package func call(
        _ method: HTTPMethod, _ path: [String], query: [(String, String?)] = [],
        json: (any Encodable & Sendable)? = nil, headers: HTTPHeaders = HTTPHeaders()
    ) async throws -> [UInt8] {
        var headers = headers
        var body = HTTPBody.empty
        if let json {
            headers["Content-Type"] = "application/json"
            body = HTTPBody(try JSON.encode(json))
        }
        let response = try await open(method, path, query: query, headers: headers, body: body)
        do {
            return try await response.body.collect(upTo: Self.answerLimit)
        } catch {
            throw unreachable(error, method)
        }
    }

    /// Gets an object, or whatever the answer to a call is.
    package func fetch<T: Decodable>(
        _ type: T.Type, _ path: [String], query: [(String, String?)] = [], method: HTTPMethod = .get,
        json: (any Encodable & Sendable)? = nil, headers: HTTPHeaders = HTTPHeaders()
    ) async throws -> T {
        let bytes = try await call(method, path, query: query, json: json, headers: headers)
        do {
            return try HTTPJSON.decode(type, from: bytes)
        } catch {
            throw Failure(
                "unexpected response from the daemon to /\(path.joined(separator: "/")): \(error.message)",
                hint: "Run 'clusterctl version' to compare the versions of clusterctl and the daemon.")
        }
    }

    /// A `filters` parameter: `{"service":{"web":true}}`. Filters without values are left out.
    package static func filters(_ filters: KeyValuePairs<String, [String]>) -> (String, String?) {
        let object = filters.filter { !$0.value.isEmpty }.map { name, values in
            let members = values.map { JSON.quoted($0) + ":true" }.joined(separator: ",")
            return "\(JSON.quoted(name)):{\(members)}"
        }
        return ("filters", "{\(object.joined(separator: ","))}")
    }

}
