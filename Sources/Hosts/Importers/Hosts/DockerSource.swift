import APIClient
import Glibc
import HTTP
import Model
import Platform
package import SSH

/// The user's description of a Docker Engine or swarm, and of the nodes that replace its hosts.
package struct DockerSource: Sendable {
    package static let defaultSocket = "/var/run/docker.sock"

    /// The engine, or a manager of the swarm; nil for this machine.
    package var host: SSHHost?
    package var socket = Self.defaultSocket
    /// The user for ssh logins on the other hosts.
    package var user: String?
    /// Nodes by the names of Docker's hosts. A host that is not listed must be a node itself.
    package var nodes: [String: String] = [:]

    package init() {}

    /// Logs in to all hosts, and checks that each is the machine that it is taken for.
    ///
    /// - Parameter isLocal: whether `cluster` is reached by a socket of this machine.
    /// - Returns: the ID of the swarm or engine, and its hosts. The first host is the one that the user named.
    func connect(to cluster: EngineClient, isLocal: Bool) async throws -> (id: String, hosts: [HostPair]) {
        let ways = Ways(source: self, cluster: cluster, ssh: try .standard(), loop: try EventLoop(name: "import"))
        let members = try await cluster.nodes().filter { $0.status.state == .ready }
        let own = try await cluster.fetch(JSONValue.self, ["info"]).string("Swarm.NodeID")
        let here = members.first { isLocal && $0.id == own && $0.description.hostname == HostName.current }
        let first = ways.docker(in: host == nil ? .local(ways.loop) : try await ways.logIn(to: host))
        let info = try await first.engine.fetch(JSONValue.self, ["info"])
        var pairs: [HostPair] = []
        for entry in try await Self.hosts(of: first.engine, info, besides: members) {
            let node = try node(for: entry.name, among: members)
            let isSame = nodes[entry.name] == nil
            var shell = first.shell
            if !pairs.isEmpty || !isSame {
                shell = node.id == here?.id ? .local(ways.loop) : try await ways.logIn(to: node)
            }
            var docker = first
            if !pairs.isEmpty { docker = ways.docker(in: isSame ? shell : try await ways.logIn(to: entry.address)) }
            let martlet = HostPair.Side(engine: ways.martlet(in: shell), shell: shell)
            for (engine, id) in [(docker.engine, entry.id), (martlet.engine, node.id)] {
                guard try await engine.fetch(JSONValue.self, ["info"]).string("Swarm.NodeID") == id,
                    !isSame
                        || !shell.isLocal || node.id == here?.id
                else {
                    throw Failure(
                        "Docker's host \(entry.name) and the node \(node.displayName) are not the machines that respond",
                        hint: "If they are two machines, use --node \(entry.name)=\(node.displayName).")
                }
            }
            guard !pairs.contains(where: { $0.names.nodeID == node.id || $0.names.docker == entry.name }) else {
                throw Failure("each of Docker's hosts needs a name and a node of its own, but \(entry.name) shares one")
            }
            let names = HostNames(
                docker: entry.name, dockerID: entry.id, node: node.description.hostname, nodeID: node.id,
                isSameMachine: isSame)
            pairs.append(HostPair(names: names, docker: docker, martlet: martlet))
        }
        if let unknown = nodes.keys.sorted().first(where: { name in !pairs.contains { $0.names.docker == name } }) {
            throw Failure("--node names \(unknown), which is not one of Docker's hosts")
        }
        return (info.at("Swarm.Cluster.ID")?.text ?? info.string("ID"), pairs)
    }

    private func node(for name: String, among members: [Node]) throws -> Node {
        let wanted = nodes[name] ?? name
        let found = members.filter { $0.description.hostname == wanted || $0.displayName == wanted }
        guard let node = found.first, found.count == 1 else {
            throw Failure(
                "Docker's host \(name) needs one ready node named \(wanted), but the cluster has \(found.count)",
                hint: "Add that host to the cluster, or choose another node for it with --node \(name)=NODE.")
        }
        return node
    }

    /// The hosts of the swarm, beginning with the engine that is asked.
    private static func hosts(of docker: EngineClient, _ info: JSONValue, besides members: [Node]) async throws
        -> [(name: String, id: String, address: String)]
    {
        let id = info.string("Swarm.NodeID")
        guard !members.contains(where: { $0.id == id }) else {
            throw Failure("\(docker.peer) is a node of this cluster, not Docker", hint: "Name Docker with --from.")
        }
        let own = [(name: info.string("Name"), id: id, address: "")]
        guard info.string("Swarm.LocalNodeState") != "inactive" else { return own }
        guard info.flag("Swarm.ControlAvailable") else {
            throw Failure("\(own[0].name) is not a working manager of its swarm", hint: "Name a manager with --from.")
        }
        return try own
            + (await docker.fetch([JSONValue].self, ["nodes"])).filter { $0.string("ID") != id }.map { node in
                let name = node.string("Description.Hostname")
                guard node.string("Status.State") == "ready" else {
                    throw Failure(
                        "the swarm's node \(name) is not ready, so its tasks and volumes cannot be read",
                        hint:
                            "Wait until 'docker node ls' shows it as Ready. If it is lost with its data, use 'docker node rm'."
                    )
                }
                return (name, node.string("ID"), node.string("Status.Addr"))
            }.sorted { $0.name < $1.name }
    }

    /// Opens shells and the APIs behind them.
    private struct Ways {
        let source: DockerSource
        let cluster: EngineClient
        let ssh: SSHClient
        let loop: EventLoop

        private var user: String? { source.user ?? source.host?.user }

        func logIn(to host: SSHHost?) async throws -> Shell {
            guard let host else { throw Failure("a host has no address for ssh") }
            return .remote(try await ssh.logIn(to: host))
        }

        func logIn(to node: Node) async throws -> Shell {
            try await logIn(
                to: node.sshDestination(user: node.spec.labels?[Label.ssh.name] == nil ? user : source.user))
        }

        func logIn(to address: String) async throws -> Shell {
            try await logIn(to: SSHHost((user.map { "\($0)@" } ?? "") + address))
        }

        func martlet(in shell: Shell) -> EngineClient {
            if case .remote(let login) = shell { login.engine() } else { cluster }
        }

        func docker(in shell: Shell) -> HostPair.Side {
            let address = "unix://" + source.socket
            var engine: EngineClient
            if case .remote(let login) = shell {
                engine = login.engine(of: "docker", through: ["docker", "--host", address, "system", "dial-stdio"])
            } else {
                let client = HTTPClient(.unix(source.socket), loop: loop)
                engine = EngineClient(
                    peer: address, headers: [:], transport: { try await client.send($0) },
                    unreachable: { error, _ in
                        Failure("Docker does not respond at \(address): \(error)", exitStatus: Failure.Exit.unreachable)
                    })
            }
            // In an older version of the API, Docker would hide settings, and drop them when a service is updated.
            engine.defaultAPI = ""
            return HostPair.Side(engine: engine, shell: shell)
        }
    }
}
