import APIClient
import HTTP
import Model
import Platform
import SSH

/// The managers that a context has learned from its cluster.
///
/// Any command may update the list, so it has a file of its own. A write to `contexts.json` could undo a concurrent `user login`.
struct KnownManagers: Codable, Sendable, Equatable {
    struct Manager: Codable, Sendable, Equatable {
        var name: String
        /// As `--host` takes it.
        var host: String

        enum CodingKeys: String, CodingKey {
            case name = "Name"
            case host = "Host"
        }
    }

    private enum Limits {
        static let managers = 16
        static let fileBytes = 64 << 10
    }

    /// The context's own host. The list is ignored once the context has another one.
    var host: String
    /// The node at `host`, when it last responded.
    var nodeID: String
    var clusterID: String
    var managers: [Manager] = []

    enum CodingKeys: String, CodingKey {
        case host = "Host"
        case nodeID = "NodeID"
        case clusterID = "ClusterID"
        case managers = "Managers"
    }

    /// The managers besides the context's own host.
    var others: [Manager] { managers.filter { $0.host != host } }

    /// The hosts in the order in which they are tried. The context's own comes last if it is no longer a manager.
    var hosts: [String] {
        managers.contains { $0.host == host } ? [host] + others.map(\.host) : others.map(\.host) + [host]
    }

    /// Replaces the list by the managers among these nodes, each reached in the same way as the context's own host.
    mutating func update(from nodes: [Node]) {
        guard let way = try? Endpoint(host).way else { return }
        let own = nodes.first { $0.id == nodeID }
        managers = nodes.filter { $0.managerStatus != nil }
            .sorted { ($0.displayName, $0.id) < ($1.displayName, $1.id) }.prefix(Limits.managers)
            .compactMap { node in
                let host = node.id == nodeID ? host : Self.host(of: node, like: way, to: own)
                return host.map { Manager(name: node.displayName, host: $0) }
            }
    }

    /// - Parameter own: the node to which `way` leads; nil if it is no longer a manager.
    private static func host(of node: Node, like way: Endpoint.Way, to own: Node?) -> String? {
        switch way {
        case .ssh(let given):
            let label = node.spec.labels?[Label.ssh.name].flatMap { SSHHost($0) }
            guard let name = label?.name ?? address(of: node, like: given.name) else { return nil }
            // The labels have the logins of whoever created the cluster. Somebody else has an account of their own.
            let isCreator = own?.spec.labels?[Label.ssh.name].flatMap { SSHHost($0) } == given
            let user = isCreator && label != nil ? label?.user : given.user ?? label?.user
            let port = label == nil ? given.port : label?.port
            let text =
                (user.map { "\($0)@" } ?? "") + bracketed(name) + (port.map { ":\($0)" } ?? "") + (given.socket ?? "")
            return SSHHost(text) == nil ? nil : SSHHost.scheme + text
        case .socket(let given):
            guard let port = given.port, let name = address(of: node, like: given.hostText) else { return nil }
            let text = "tcp://\(bracketed(name)):\(port)"
            return SocketAddress.parse(text) == nil ? nil : text
        case .web: return nil
        }
    }

    /// A client that uses a public address is probably outside of the nodes' private network.
    private static func address(of node: Node, like given: String) -> String? {
        let outer = (node.description.siteEnd?.hosts ?? []).map(\.description)
        let isIPv6 = IPv6Address(given) != nil
        guard isIPv6 || IPv4Address(given)?.isPublic == true else { return node.status.address }
        return outer.first { (IPv6Address($0) != nil) == isIPv6 } ?? node.status.address
    }

    private static func bracketed(_ name: String) -> String { name.contains(byte: ":") ? "[\(name)]" : name }
}

extension KnownManagers {
    /// The file of one context, `managers/NAME.json` beside `contexts.json`. It is a cache, so a failure to use it fails no command.
    struct File: Sendable {
        let context: String
        private let path: String

        /// Nil if the environment names no home directory.
        init?(of context: String, _ environment: [String: String]) {
            guard let contexts = Contexts.path(environment) else { return nil }
            self.context = context
            path = "\(Files.parent(of: contexts))/managers/\(PercentCoding.encode(context)).json"
        }

        /// Nil if nothing has been learned through this host, or the file is corrupt.
        func load(for host: String) -> KnownManagers? {
            guard let bytes = try? Files.read(path, limit: Limits.fileBytes),
                let known = try? HTTPJSON.decode(KnownManagers.self, from: bytes), known.host == host,
                known.managers.count <= Limits.managers
            else { return nil }
            return known
        }

        func save(_ known: KnownManagers) {
            try? Files.createDirectories(Files.parent(of: path), mode: 0o700)
            try? Files.replace(path, with: try JSON.encode(known), mode: 0o600)
        }

        func remove() { try? Files.unlink(path) }
    }
}
