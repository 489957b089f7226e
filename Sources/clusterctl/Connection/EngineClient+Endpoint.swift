import APIClient
import Channels
import Glibc
import HTTP
import Model
import Platform

extension EngineClient {
    /// A client of the daemon at an endpoint. Its errors say what to check when the daemon is not reached.
    init(
        endpoint: Endpoint, isSecured: Bool = false, token: String? = nil,
        transport: @escaping @Sendable (HTTPRequest) async throws -> HTTPResponse
    ) {
        self.init(peer: "\(endpoint)", headers: Self.headers(token: token), transport: transport) {
            endpoint.unreachable($0, $1, isSecured: isSecured)
        }
    }

    /// The headers that clusterctl sends with every request.
    static func headers(token: String?) -> [String: String] {
        var headers = ["User-Agent": "clusterctl/\(EngineAPI.product)"]
        if let token, !token.isEmpty { headers["Authorization"] = "Bearer \(token)" }
        return headers
    }
}

extension Endpoint {
    /// Explains an error of the connection to the daemon.
    func unreachable(_ error: any Error, _ method: HTTPMethod, isSecured: Bool) -> Failure {
        // The request's body could not be made: the file that it is read from is at fault, not the connection.
        if let failure = error as? Failure { return failure }
        if let failure = (error as? HTTPError)?.cause as? Failure { return failure }
        if let error = error as? HTTPError, !error.isUnsent, method != .get {
            return Failure(
                "the connection to the daemon at \(self) was lost, so the change may or may not have been made",
                hint: "Check before you try again.", exitStatus: Failure.Exit.unreachable, isOutcomeUnknown: true)
        }
        if case .ssh = way {
            return Failure(
                "cannot connect to the daemon at \(self)",
                hint:
                    "Check that ssh reaches the host, and that its user can run 'clusterctl version' there.",
                exitStatus: Failure.Exit.unreachable)
        }
        var cause = error
        while let http = cause as? HTTPError, let inner = http.cause { cause = inner }
        if isWeb {
            return Failure(
                "cannot connect to \(self): \((cause as? SystemError).map { $0.call == "getaddrinfo" ? "its name has no address" : $0.reason } ?? "\(cause)")",
                hint: cause is TLSError
                    ? "If the cluster's own certificate authority issued its certificate, save 'clusterctl proxy ca' to a file and name that with --tls-ca."
                    : "Check that a browser shows the dashboard there.", exitStatus: Failure.Exit.unreachable)
        }
        if let tls = cause as? TLSError { return Advice.failure(for: tls, at: self) }
        guard let system = cause as? SystemError else {
            let hint =
                isRemote && !isSecured
                ? "clusterd uses TLS on TCP. Use --tls DIR with the files that 'clusterctl manager client-certificate NAME' "
                    + "creates on a manager." : "Check that clusterd is listening there. Its log shows its addresses."
            return Failure("\(self): \(error)", hint: hint, exitStatus: Failure.Exit.unreachable)
        }
        let hint: String
        switch system.errno {
        case EACCES, EPERM:
            hint =
                "Only root and members of the group martlet can access the daemon. Use sudo, or add your user to the group."
        case ECONNREFUSED where isRemote:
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
            "cannot connect to the daemon at \(self): \(system.reason)", hint: hint,
            exitStatus: Failure.Exit.unreachable)
    }
}
