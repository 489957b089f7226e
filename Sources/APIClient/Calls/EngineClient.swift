import Channels
import FoundationEssentials
import Glibc
import HTTP
import Model
import Platform

/// The daemon's Engine API, as the commands call it.
struct Engine: Sendable {
    /// Bytes of an answer that is held as a whole.
    static let answerLimit = 64 << 20

    let endpoint: Endpoint
    private let isSecured: Bool
    /// Shown to daemons over TLS alone.
    private let token: String?
    private let transport: @Sendable (HTTPRequest) async throws -> HTTPResponse
    private let upgrader: @Sendable (HTTPRequest) async throws -> HTTPUpgrade

    /// - Parameter upgrader: sends a request that asks for a raw stream.
    init(
        endpoint: Endpoint, isSecured: Bool = false, token: String? = nil,
        transport: @escaping @Sendable (HTTPRequest) async throws -> HTTPResponse,
        upgrader: @escaping @Sendable (HTTPRequest) async throws -> HTTPUpgrade
    ) {
        self.upgrader = upgrader
        self.endpoint = endpoint
        self.isSecured = isSecured
        self.token = token.flatMap { $0.isEmpty ? nil : $0 }
        self.transport = transport
    }

    /// Sends a request and returns its answer while that still comes in.
    ///
    /// - Parameters:
    ///   - path: its segments, encoded here; slashes in them stand, as those of images and keys.
    ///   - api: what the path begins with, another API's where it is not the Engine's.
    ///   - accepting: statuses from 400 up that are no errors here.
    /// - Throws: `EngineError` for an answer that is an error, `Failure` where the daemon is not reached.
    func open(
        _ method: HTTPMethod, _ path: [String], query: [(String, String?)] = [], headers: HTTPHeaders = HTTPHeaders(),
        body: HTTPBody = .empty, api: String = "v\(EngineAPI.newest)", accepting: [Int] = []
    ) async throws -> HTTPResponse {
        let request = request(method, path, query, headers, body, api)
        let response: HTTPResponse
        do { response = try await transport(request) } catch { throw unreachable(error, method) }
        guard response.status.code >= 400, !accepting.contains(response.status.code) else { return response }
        throw await Self.failure(response)
    }

    /// Sends a request that makes the connection a raw one, to a program in a container.
    ///
    /// - Parameter hasTerminal: whether the program has one: its output comes without frames then.
    /// - Throws: as `open`.
    func connect(
        _ path: [String], query: [(String, String?)] = [], json: (any Encodable & Sendable)? = nil, hasTerminal: Bool
    ) async throws -> ContainerStream {
        let body = try json.map { HTTPBody(try HTTPJSON.encode($0)) } ?? .empty
        let request = request(
            .post, path, query, ["Content-Type": "application/json"], body, "v\(EngineAPI.newest)")
        let upgrade: HTTPUpgrade
        do { upgrade = try await upgrader(request) } catch { throw unreachable(error) }
        guard let stream = upgrade.stream else { throw await Self.failure(upgrade.response) }
        return ContainerStream(stream: stream, isFramed: !hasTerminal)
    }

    private func request(
        _ method: HTTPMethod, _ path: [String], _ query: [(String, String?)], _ headers: HTTPHeaders,
        _ body: HTTPBody, _ api: String
    ) -> HTTPRequest {
        let target = "/\(api)/" + path.map(PercentCoding.encodePath).joined(separator: "/")
        var headers = headers
        headers["User-Agent"] = "clusterctl/\(EngineAPI.product)"
        if let token { headers["Authorization"] = "Bearer \(token)" }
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
    func call(
        _ method: HTTPMethod, _ path: [String], query: [(String, String?)] = [],
        json: (any Encodable & Sendable)? = nil, headers: HTTPHeaders = HTTPHeaders()
    ) async throws -> [UInt8] {
        var headers = headers
        var body = HTTPBody.empty
        if let json {
            headers["Content-Type"] = "application/json"
            body = HTTPBody(try HTTPJSON.encode(json))
        }
        let response = try await open(method, path, query: query, headers: headers, body: body)
        do {
            return try await response.body.collect(upTo: Self.answerLimit)
        } catch {
            throw unreachable(error, method)
        }
    }

    /// Gets an object, or whatever the answer to a call is.
    func fetch<T: Decodable>(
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

    /// A `filters` parameter: `{"service":{"web":true}}`.
    static func filters(_ filters: KeyValuePairs<String, [String]>) -> (String, String?) {
        let object = filters.map { name, values in
            let members = values.map { JSONText.quoted($0) + ":true" }.joined(separator: ",")
            return "\(JSONText.quoted(name)):{\(members)}"
        }
        return ("filters", "{\(object.joined(separator: ","))}")
    }

    private func unreachable(_ error: any Error, _ method: HTTPMethod = .get) -> Failure {
        // The request's body could not be made: the file that it is read from is at fault, not the connection.
        if let failure = error as? Failure { return failure }
        if let error = error as? HTTPError, !error.isUnsent, method != .get {
            return Failure(
                "the connection to the daemon at \(endpoint) was lost, so the change may or may not have been made",
                hint: "Check before you try again.", exitStatus: Failure.Exit.unreachable, isOutcomeUnknown: true)
        }
        var cause = error
        while let http = cause as? HTTPError, let inner = http.cause { cause = inner }
        if let tls = cause as? TLSError { return Advice.failure(for: tls, at: endpoint) }
        guard let system = cause as? SystemError else {
            let hint =
                endpoint.isRemote && !isSecured
                ? "clusterd uses TLS on TCP. Use --tls DIR with the files that 'clusterctl manager client-certificate NAME' "
                    + "creates on a manager." : "Check that clusterd is listening there. Its log shows its addresses."
            return Failure("\(endpoint): \(error)", hint: hint, exitStatus: Failure.Exit.unreachable)
        }
        let hint: String
        switch system.errno {
        case EACCES, EPERM:
            hint =
                "Only root and members of the group martlet can access the daemon. Use sudo, or add your user to the group."
        case ECONNREFUSED where endpoint.isRemote:
            hint =
                "clusterd serves its API on TCP only if it is started with --host tcp://IP:PORT, in addition to "
                + "--host unix:///run/clusterd/clusterd.sock."
        case ENOENT, ECONNREFUSED:
            hint =
                "Is the daemon running? Start it with 'sudo systemctl start clusterd'.\n"
                + "To connect to another daemon, use --host or $CLUSTER_HOST."
        default: hint = "Check that the host is reachable and that its clusterd was started with --host tcp://IP:PORT."
        }
        return Failure(
            "cannot connect to the daemon at \(endpoint): \(system.reason)", hint: hint,
            exitStatus: Failure.Exit.unreachable)
    }
}
