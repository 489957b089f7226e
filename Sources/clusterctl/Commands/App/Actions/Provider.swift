import APIClient
import Compose
import DockerAPI
import Model
import Platform
import Stacks

/// A stack that other stacks connect to, such as a database. The labels of one of its services declare the commands that do the work.
struct Provider {
    /// The labels. The first four are commands for the shell, which read and print JSON.
    enum Action: String {
        case connect
        case disconnect
        case importData = "import"
        /// Like `importData`, but it leaves the source writable.
        case clone
        /// The variables that a restored stack generates again.
        case restore
        /// Whether a restored stack joins the network of its source until it is ready.
        case restoreNetwork = "restore.network"

        var label: String { Label.actions.prefix + rawValue }
    }

    private struct Connected: Decodable {
        let variables: [String: String]

        enum CodingKeys: String, CodingKey { case variables = "Variables" }
    }

    private struct Checked: Decodable {
        let exists: Bool?

        enum CodingKeys: String, CodingKey { case exists = "Exists" }
    }

    private static let mostVariables = 16
    private static let leaderInterval: Duration = .seconds(2)

    let stack: String
    let service: Service
    private let session: Session

    /// - Throws: `Failure` unless exactly one service of the stack has the action.
    init(_ stack: String, with action: Action, _ session: Session) async throws {
        let all = try await session.engine.services(inStack: stack)
        guard !all.isEmpty else {
            throw Failure(
                "stack not found: \(stack)",
                hint: "Run 'clusterctl stack ls' to list stacks. If it exists, you may lack access to it, "
                    + "and an administrator can run this command.")
        }
        let services = all.filter { $0.spec.labels?[action.label] != nil }
        guard services.count == 1 else {
            throw Failure(
                "the stack \(stack) does not support this command",
                hint: "Exactly one of its services must have the label \(action.label), as in the template postgres."
            )
        }
        self.stack = stack
        service = services[0]
        self.session = session
    }

    /// The value of a label; nil if the service lacks it.
    subscript(action: Action) -> String? { service.spec.labels?[action.label] }

    /// The name of the network that clients join.
    func network() async throws -> String {
        guard let id = service.spec.attachedNetworks.first?.target, !NetworkAttachmentConfig.predefined.contains(id),
            let name = try await session.engine.fetch(JSONValue.self, ["networks", id])["Name"]?.text
        else { throw Failure("\(service.name ?? stack) is on no network that other stacks can join") }
        return name
    }

    /// Has the provider create the client's account, or enable it again. It changes nothing in the client.
    ///
    /// - Returns: the connection with this provider's network and values.
    func connect(_ given: StackConnection) async throws -> StackConnection {
        var connection = given
        connection.provider = stack
        connection.network = try await network()
        let output = try await runInLeader(.connect, request(for: given))
        guard let values = try? JSON.decode(Connected.self, from: output).variables,
            values[given.variable ?? ""] != nil, values.count <= Self.mostVariables, !values.values.contains(""),
            values.keys.allSatisfy(ClientStack.isFreeName)
        else {
            throw Failure(
                "\(Action.connect.label) of \(stack) has printed an invalid result",
                hint: "It must print a JSON object whose Variables include \(given.variable ?? "").")
        }
        connection.values = values
        connection.variables = values.keys.sorted()
        return connection
    }

    /// Whether `connect` would create an empty database.
    func lacksData(of connection: StackConnection) async throws -> Bool {
        var request = request(for: connection)
        request["Step"] = .string("check")
        let output = try await runInLeader(.connect, request)
        return (try? JSON.decode(Checked.self, from: output))?.exists == false
    }

    /// Has the provider refuse the client's account and close its sessions.
    func disconnect(_ connection: StackConnection) async throws {
        _ = try await runInLeader(.disconnect, request(for: connection))
    }

    /// The input of an action.
    func request(for connection: StackConnection) -> [String: JSONValue] {
        [
            "Stack": .string(stack), "Host": .string(service.name ?? ""), "Client": .string(connection.client),
            "Name": .string(connection.name), "Variable": .string(connection.variable ?? ""),
            // One provider must not learn the passwords of another.
            "Previous": .object(connection.provider == stack ? connection.values.mapValues(JSONValue.string) : [:]),
        ]
    }

    /// The container of the leader, or of the first task if the service has no leader check; nil if none runs.
    func leader() async throws -> String? {
        let tasks = try await session.runningTasks(of: service)
        // The caller may lack the permission to list nodes. The newest claim counts then.
        let nodes = (try? await session.engine.nodes()) ?? []
        guard service.spec.labels?[Label.leader.name] != nil else {
            let down = nodes.filter { $0.status.state == .down }.map(\.id)
            return tasks.first { !down.contains($0.nodeID ?? "") }?.status.containerStatus?.containerID
        }
        let leader =
            nodes.isEmpty
            ? tasks.filter(\.hasValidClaim).max { $0.leadership?.term ?? 0 < $1.leadership?.term ?? 0 }
            : ClusterTask.leader(among: tasks) { id in nodes.first { $0.id == id }?.status }
        return leader?.status.containerStatus?.containerID
    }

    /// The names of the nodes that are down, and have not reported that their task of the service has stopped.
    func unreachableNodes() async throws -> [String] {
        let filter = EngineClient.filters(["service": [service.id]])
        let tasks = try await session.engine.fetch([ClusterTask].self, ["tasks"], query: [filter])
            .filter { !$0.status.state.isTerminal }
        return ((try? await session.engine.nodes()) ?? [])
            .filter { node in node.status.state != .ready && tasks.contains { $0.nodeID == node.id } }
            .map(\.description.hostname)
    }

    /// Runs an action in a one-time task without the service's volumes.
    ///
    /// - Parameter networks: further networks of the task, by their IDs.
    func runInNewTask(_ action: Action, _ input: [String: JSONValue], joining networks: [String]) async throws
        -> [UInt8]
    {
        var spec = try service.spec.forOneTimeCommand(suffix: String(Identifier.random().prefix(6)))
        let added = networks.filter { id in !spec.attachedNetworks.contains { $0.target == id } }
        spec.taskTemplate.networks = spec.attachedNetworks + added.map { NetworkAttachmentConfig(target: $0) }
        spec.taskTemplate.resources?.reservations = nil
        spec.taskTemplate.containerSpec?.mounts = nil
        spec.taskTemplate.containerSpec?.command = try command(action)
        spec.taskTemplate.containerSpec?.args = nil
        spec.taskTemplate.containerSpec?.tty = false
        spec.taskTemplate.containerSpec?.openStdin = true
        return try await session.output(of: "\(action.label) of \(stack)", input: Self.line(input)) {
            try await StackRun.execute(spec, hasTerminal: false, timeout: nil, $0)
        }
    }

    private func runInLeader(_ action: Action, _ input: [String: JSONValue]) async throws -> [UInt8] {
        let (title, hint) = ("\(action.label) of \(stack)", "Run 'clusterctl stack ps \(stack)' to see why.")
        guard let container = try await leader() else {
            throw Failure("\(service.name ?? stack) has no running leader", hint: hint)
        }
        return try await withThrowingTaskGroup(of: [UInt8].self) { group in
            group.addTask {
                try await session.output(of: title, running: command(action), in: container, input: Self.line(input))
            }
            // The connection to a node that is cut off stays open.
            group.addTask {
                try await session.wait(every: Self.leaderInterval, pausesFirst: true) {
                    try await leader() != container
                }
                throw Failure("\(stack) has lost its leader during \(action.label)", hint: "Repeat the command.")
            }
            defer { group.cancelAll() }
            return try await group.next() ?? []
        }
    }

    private func command(_ action: Action) throws -> [String] {
        guard let text = self[action] else {
            throw Failure("\(service.name ?? stack) lacks the label \(action.label)")
        }
        return ["/bin/sh", "-c", text]
    }

    private static func line(_ input: [String: JSONValue]) throws -> [UInt8] {
        try JSON.encode(JSONValue.object(input)) + Array("\n".utf8)
    }
}
