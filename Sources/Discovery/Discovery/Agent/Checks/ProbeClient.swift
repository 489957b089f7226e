import Curl
import Platform

/// Makes the connections of checks: from the host, or inside the sandbox of the task that has registered the check.
struct ProbeClient: Sendable {
    private let sandboxes: (any TaskSandboxes)?
    private let transfers = TransferPool()

    init(sandboxes: (any TaskSandboxes)?) { self.sandboxes = sandboxes }

    static func outsideSandbox(_ host: String) -> String {
        "'\(host.prefix(200))' is not this task, and a task may check only itself. Use 127.0.0.1, or the task's own name or address"
    }

    /// Where to connect for the check of a task; nil for other checks.
    ///
    /// - Throws: if the host is not that task. The check then fails, and never runs on the node instead.
    func target(_ host: String, of check: CheckDefinition) async throws -> SandboxTarget? {
        guard let scope = TaskScope(ofID: check.id) else { return nil }
        guard let target = try await sandboxes?.target(host, inTask: scope.taskID) else {
            throw ProbeError(description: Self.outsideSandbox(host))
        }
        return target
    }

    /// Sends one request on a new connection.
    func send(_ request: TransferRequest, for check: CheckDefinition, timeout: Duration) async throws
        -> TransferResponse
    {
        let address: WebAddress = request.address
        var request: TransferRequest = Self.prepared(request, check, timeout: timeout)
        if let target = try await target(address.host, of: check) {
            request.namespace = target.namespace
            request.route = HostAndPort(host: target.address, port: address.port).text
        }
        var settings = TransferSettings()
        settings.verifies = !check.skipsVerification
        return try await transfers.send(request, settings)
    }

    /// Only the certificate is another's: the server is found by its address.
    private static func prepared(_ request: TransferRequest, _ check: CheckDefinition, timeout: Duration)
        -> TransferRequest
    {
        var request = request
        request.timeout = max(timeout, .milliseconds(1))
        request.patience = timeout + .seconds(60)
        // A connection that is kept would hide that no new one comes about.
        request.sharesConnections = false
        let address = request.address
        guard address.scheme == "https", !check.tlsServerName.isEmpty,
            let named = WebAddress("https://\(check.tlsServerName):\(address.port)\(address.target)")
        else { return request }
        request.address = named
        request.route = HostAndPort(host: address.host, port: address.port).text
        if !request.headers.contains(where: { $0.name.lowercased() == "host" }) {
            request.headers.append(("Host", address.authority))
        }
        return request
    }
}
