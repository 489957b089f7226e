import APIClient
import Channels
import HTTP
import Model
import Platform

/// Creates a cluster.
enum Init: Command {
    static let syntax = Syntax(
        path: ["init"], summary: "Create a cluster with this node as its first manager",
        options: [
            .value(
                "advertise-addr", "IP[:PORT]",
                "Address at which other nodes reach this one (default: the only address of this host)"),
            .value(
                "listen-addr", "IP[:PORT]", "Address to accept connections from other nodes on (default 0.0.0.0:2377)"),
            .value("data-path-addr", "IP", "Address for overlay network traffic (default: the advertised address)"),
            .value("data-path-port", "PORT", "UDP port for overlay network traffic (default 4789)"),
            .repeated("default-addr-pool", "CIDR", "Address pool for the subnets of networks (default 10.0.0.0/8)"),
            .value("default-addr-pool-mask-length", "BITS", "Prefix length of these subnets (default 24)"),
            .value(
                "ingress-subnet", "CIDR",
                "Subnet for published ports (default 10.255.0.0/16, or the next lower subnet that this host does not use)"
            ),
            .value("availability", "MODE", "Availability of this node: active, pause or drain (default active)"),
            .value(
                "cert-expiry", "DURATION",
                "Validity of node certificates, from 1m to 365d. They are renewed automatically (default 90d)"),
            .value("ca-cert", "FILE", "Root certificate to use instead of a new one (PEM)"),
            .value("ca-key", "FILE", "Private key of the root certificate (PEM, without a passphrase)"),
            .flag(
                "autolock",
                "Encrypt the keys of managers. After a restart a manager must be unlocked with the unlock key"),
            .flag("quiet", short: "q", "Print only the node ID"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        var request = SwarmInitRequest(
            listenAddress: arguments.value("listen-addr") ?? "0.0.0.0:2377",
            advertiseAddress: arguments.value("advertise-addr"),
            dataPathAddress: arguments.value("data-path-addr"),
            dataPathPort: try arguments.integer("data-path-port", in: 1024...49_151).map { UInt32($0) },
            availability: try arguments.choice("availability", of: NodeAvailability.words)
                .flatMap(NodeAvailability.init),
            defaultAddressPool: arguments.given("default-addr-pool"),
            subnetSize: try arguments.integer("default-addr-pool-mask-length", in: 8...29).map { UInt32($0) },
            ingressSubnet: arguments.value("ingress-subnet"))
        let certificates = ClusterSpec.CAConfig(
            nodeCertificateExpiry: try arguments.nanoseconds("cert-expiry"),
            signingCertificate: try pem(arguments, "ca-cert", besides: "ca-key"),
            signingKey: try pem(arguments, "ca-key", besides: "ca-cert"))
        if certificates != .init() { request.spec = ClusterSpec(caConfig: certificates) }
        if arguments.flag("autolock") {
            let key = UnlockKey.random().text
            request.autoLockManagers = true
            request.unlockKey = key
            // First: a manager that is locked with a key that nobody has seen is lost.
            session.console.warn("The new cluster gets this unlock key: \(key)")
        }
        let id = try await session.engine.fetch(String.self, ["swarm", "init"], method: .post, json: request)
        guard !arguments.flag("quiet") else { return session.console.line(id) }
        session.console.line("Cluster created. This node (\(id)) is its first manager.")
        let tokens = try await session.engine.joinInvitation()
        session.console.line("\nTo add a worker, run this command on it:\n\n    \(tokens.command(.worker))\n")
        session.console.line("To add a manager, run this command on it:\n\n    \(tokens.command(.manager))")
        if arguments.flag("autolock") {
            session.console.line("\n" + ManagerUnlockKey.explain(try await ManagerUnlockKey.load(session)))
        }
    }

    /// Reads a PEM file whose option is valid only together with another one.
    static func pem(_ arguments: Arguments, _ name: String, besides other: String) throws -> String? {
        guard let path = arguments.value(name) else { return nil }
        guard arguments.value(other) != nil else {
            throw arguments.usage("--\(name) and --\(other) must be used together")
        }
        return try Upload.text(of: path, upTo: PrivateKey.sizeLimit) + "\n"
    }
}

extension NodeAvailability {
    static let words = ["active", "pause", "drain"]
}
