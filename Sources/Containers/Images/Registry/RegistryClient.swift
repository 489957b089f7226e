import Curl
import DockerAPI
import Platform

/// Speaks to one registry for one user: finds out how it is reached, shows who asks, follows redirects, and repeats what
/// was refused only for the moment (OCI distribution spec).
actor RegistryClient {
    private enum Limits {
        static let redirects = 10
    }

    /// A repository and an action there, as token servers spell it: `repository:library/web:pull`.
    struct Scope: Hashable, Sendable {
        var resources: [String]

        /// Whether it only pulls from repositories.
        var isPull: Bool { !resources.isEmpty && resources.allSatisfy { $0.hasSuffix(":pull") } }

        static let none = Scope(resources: [])
        static let catalog = Scope(resources: ["registry:catalog:*"])

        static func pull(_ repository: String) -> Scope { Scope(resources: ["repository:\(repository):pull"]) }

        /// - Parameter others: repositories whose layers may be taken over.
        static func push(_ repository: String, mounting others: [String]) -> Scope {
            Scope(resources: ["repository:\(repository):pull,push"] + others.map { "repository:\($0):pull" })
        }
    }

    nonisolated let endpoint: RegistryEndpoint
    nonisolated let credentials: RegistryCredentials?
    nonisolated let settings: RegistrySettings
    nonisolated let time: any TimeSource
    private let transfers: TransferPool
    /// For how long one request may be repeated; nil leaves that to `RetrySchedule`.
    private let retryTime: Duration?
    /// Is told what the user waits for.
    private let notice: @Sendable (String) -> Void
    /// The one of the registry's addresses that answers.
    private(set) var server: WebAddress?
    private var connections: [String: TransferSettings] = [:]
    /// Clients without credentials for the registries that this one redirects to, by origin.
    private var redirectTargets: [WebAddress: RegistryClient] = [:]
    private var hasAnswered = false
    var challenge: AuthenticationChallenge?
    var tokens: [Scope: RegistryToken] = [:]
    /// Refresh token from the token server, used instead of user and password.
    var identityToken: String?

    init(
        _ endpoint: RegistryEndpoint, _ credentials: RegistryCredentials?, _ settings: RegistrySettings,
        transfers: TransferPool, time: any TimeSource, retryTime: Duration?, server: WebAddress? = nil,
        notice: @escaping @Sendable (String) -> Void
    ) {
        self.server = server
        self.endpoint = endpoint
        self.credentials = credentials
        self.settings = settings
        self.transfers = transfers
        self.time = time
        self.retryTime = retryTime
        self.notice = notice
    }

    /// The address of a resource of the registry; `path` begins with a slash.
    func address(_ path: String, query: [(name: String, value: String)] = []) async throws -> WebAddress {
        let server = try await findServer()
        guard let address = WebAddress(server.text + path.dropFirst())?.adding(query: query) else {
            throw ImageError(.invalid, "\(endpoint.name) has no valid URL for \(path.prefix(300))")
        }
        return address
    }

    /// Gets a resource, whatever the answer's status says.
    func get(
        _ path: String, query: [(name: String, value: String)] = [], scope: Scope, accept: [String] = []
    ) async throws -> TransferResponse {
        var request = TransferRequest(address: try await address(path, query: query))
        if !accept.isEmpty { request.headers = [("Accept", accept.joined(separator: ", "))] }
        return try await send(request, scope: scope)
    }

    /// Sends a request and answers what came back, whatever its status says.
    ///
    /// - Throws: `ImageError` that names the registry where no answer came.
    func send(_ request: TransferRequest, scope: Scope) async throws -> TransferResponse {
        let server = try await findServer()
        let response = try await sendAuthorized(request, scope: scope, to: server)
        guard response.status == 401, scope.isPull, !response.address.hasOrigin(of: server) else { return response }
        return try await pullAnonymously(request, scope: scope, refusedBy: response)
    }

    /// Repeats a request at the registry that it was redirected to, with an anonymous token. The user's credentials are only for the
    /// registry in the image's name.
    private func pullAnonymously(
        _ request: TransferRequest, scope: Scope, refusedBy refusal: TransferResponse
    ) async throws -> TransferResponse {
        let challenges = AuthenticationChallenge.all(in: refusal.all("www-authenticate"))
        guard let bearer = challenges.first(where: { $0.scheme == "bearer" }),
            let origin = refusal.address.resolving("/")
        else { return refusal }
        let target: RegistryClient =
            redirectTargets[origin]
            ?? RegistryClient(
                RegistryEndpoint(domain: origin.authority, isMirror: false, address: origin), nil, settings,
                transfers: transfers, time: time, retryTime: retryTime, server: origin, notice: notice)
        redirectTargets[origin] = target
        var request = request
        request.address = refusal.address
        // The repository may have another name there.
        let scope = bearer.parameters["scope"].map { Scope(resources: $0.split(byte: " ").map(String.init)) } ?? scope
        do {
            let response = try await target.sendAuthorized(request, scope: scope, to: origin)
            guard response.status == 401 || response.status == 403 else { return response }
        } catch let error as ImageError where error.code == .denied {
            // Its advice to log in there would not help with this name.
        }
        throw ImageError(
            .denied,
            "\(endpoint.name) redirects to \(origin.authority), where the image does not exist or is private. Credentials "
                + "do not follow redirects: pull a private image by its name at \(origin.authority)")
    }

    /// Sends a request, and again with credentials or a token if `server` asks for them.
    private func sendAuthorized(
        _ request: TransferRequest, scope: Scope, to server: WebAddress
    ) async throws -> TransferResponse {
        var isRenewed = false
        while true {
            let authorization = try await authorization(for: scope)
            let response = try await exchange(request, authorization, for: server)
            guard response.status == 401, !isRenewed, response.address.hasOrigin(of: server) else { return response }
            // A token that has ended meanwhile is followed by a fresh one, and the request by itself.
            guard learn(from: response, refused: authorization, scope) else { return response }
            isRenewed = true
        }
    }

    /// One request with its redirects, and again while the server asks for patience.
    ///
    /// - Parameter owner: the server that may see `authorization`; no other does.
    func exchange(
        _ request: TransferRequest, _ authorization: String?, for owner: WebAddress
    ) async throws -> TransferResponse {
        var schedule = RetrySchedule()
        let start = time.monotonic
        while true {
            let reason: String
            var requested: Duration?
            var last: Result<TransferResponse, any Error>
            do {
                let response = try await follow(request, authorization, for: owner)
                hasAnswered = true
                let isBusy = response.status == 429 || response.status == 503 && response["retry-after"] != nil
                let isTried = request.isRepeatable && [408, 500, 502, 503, 504].contains(response.status)
                guard isBusy || isTried else { return response }
                requested = RetrySchedule.retryAfter(response["retry-after"], now: time.wall)
                reason = "\(response.address.authority) responds: \(response.failureText)"
                last = .success(response)
            } catch let error as TransferError {
                let isRepeated = hasAnswered && request.sink == nil && request.isRepeatable
                guard isRepeated && error.isTemporary || error.reason == .closedInHandshake else {
                    let cause = failure(error, at: request.address)
                    // Who has answered before is away for a moment: a layer goes on where it ended.
                    throw hasAnswered && error.reason == .unreachable
                        ? ImageError(.interrupted, cause.message) : cause
                }
                reason = "\(request.address.authority): \(error)"
                last = .failure(failure(error, at: request.address))
            }
            guard let wait = schedule.wait(atLeast: requested) else { return try last.get() }
            if let retryTime, time.monotonic - start + wait > retryTime { return try last.get() }
            try await pause(wait, because: reason)
        }
    }

    private func pause(_ wait: Duration, because reason: String) async throws {
        notice("Waiting \(wait.components.seconds) s before the next try: \(reason)")
        try await time.sleep(for: wait)
    }

    private func follow(
        _ request: TransferRequest, _ authorization: String?, for owner: WebAddress
    ) async throws -> TransferResponse {
        var request = request
        for _ in 0...Limits.redirects {
            var sent = request
            if let authorization, request.address.hasOrigin(of: owner) {
                sent.headers.append(("Authorization", authorization))
            }
            let response = try await transfers.send(sent, try await connection(to: sent.address))
            guard [301, 302, 303, 307, 308].contains(response.status), let location = response["location"] else {
                return response
            }
            request.address = try await resolve(location, from: response.address)
            if response.status == 303 { (request.method, request.body) = (.get, .none) }
        }
        throw ImageError(.unavailable, "\(endpoint.name) redirects more than \(Limits.redirects) times")
    }

    /// Where an answer's `Location` leads. Nothing leads from HTTPS to plain HTTP, unless that server may speak it.
    nonisolated func resolve(_ location: String, from address: WebAddress) async throws(ImageError) -> WebAddress {
        guard let next = address.resolving(location) else {
            throw ImageError(
                .unavailable, "\(endpoint.name) redirects to '\(location.prefix(300))', which is not a web address")
        }
        guard next.scheme == "http", !next.hasOrigin(of: address) else { return next }
        // A registry behind a proxy that ends TLS often does not know that it is reached by HTTPS.
        if next.host == address.host, address.scheme == "https", let same = next.moved(to: address) { return same }
        guard await settings.isInsecure(next), !next.isLoopback || address.isLoopback else {
            throw ImageError(
                .unavailable,
                "\(endpoint.name) redirects to http://\(next.authority), which is not encrypted. If that is intended, start "
                    + "clusterd with --insecure-registry \(next.authority)")
        }
        return next
    }

    /// The first of the registry's addresses that speaks HTTP.
    private func findServer() async throws -> WebAddress {
        if let server { return server }
        let addresses = await endpoint.addresses(settings)
        // Where there is no choice, the first request shows whether somebody is there.
        let found = addresses.count == 1 ? endpoint.address : try await choose(addresses[0], or: addresses[1])
        server = server ?? found
        return server ?? found
    }

    /// Finds out whether an insecure registry speaks HTTPS or plain HTTP.
    private func choose(_ secure: WebAddress, or plain: WebAddress) async throws -> WebAddress {
        var schedule = RetrySchedule()
        while true {
            guard case .failure(let error) = try await probe(secure) else { return secure }
            // Both a busy HTTPS server and a plain one may close the handshake. The former answers plain requests with 400, if at all.
            let maySpeakTLS = error.reason == .closedInHandshake
            if case .success(let status) = try await probe(plain), status != 400 || !maySpeakTLS { return plain }
            guard maySpeakTLS, let wait = schedule.wait() else { throw failure(error, at: secure) }
            try await pause(wait, because: "\(secure.authority): \(error)")
        }
    }

    /// The status with which a server answers `/v2/`.
    private func probe(_ server: WebAddress) async throws -> Result<Int, TransferError> {
        let request = TransferRequest(address: server.resolving("v2/") ?? server)
        do {
            return .success(try await transfers.send(request, try await connection(to: server)).status)
        } catch let error as TransferError {
            return .failure(error)
        }
    }

    private func connection(to address: WebAddress) async throws -> TransferSettings {
        let key = "\(address.scheme)://\(address.authority)"
        if let known = connections[key] { return known }
        let found = try await settings.transferSettings(for: address)
        connections[key] = found
        return found
    }
}
