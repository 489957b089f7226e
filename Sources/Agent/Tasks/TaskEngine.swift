public import Engine
public import Model

/// What a worker needs of its node's containers. `ContainerEngine` runs them; simulations have one without processes.
public protocol TaskEngine: Sendable {
    /// All containers, the youngest first.
    func list() async -> [ContainerRecord]
    /// Throws where there is no such container.
    func record(_ id: String) async throws -> ContainerRecord
    /// Makes a container that does not run yet.
    func create(_ specification: ContainerSpecification) async throws -> ContainerRecord
    /// The containers, running or not, that have a database server on the same files as this one.
    func otherServers(of id: String) async throws -> [OtherServer]
    /// The first start that it is running, or the failed one whose files it mounts.
    func firstStart(of id: String) async throws -> FirstStart?
    /// - Parameter contents: of its secrets and configs, by their IDs.
    /// - Returns: its first process.
    func start(_ id: String, contents: [String: [UInt8]]) async throws -> Int32
    /// Replaces the data of a renewable file, if the container is running.
    func renewFile(_ contentID: String, of id: String, with content: [UInt8]) async throws
    /// Waits, for a few seconds at most, until its programs have accepted the connections that the kernel keeps for them.
    func connectionsAreAccepted(by id: String) async
    /// The TCP ports on which it accepts connections from others, and if wanted also those on loopback addresses.
    func openPorts(of id: String, withLoopback: Bool) async -> Set<UInt16>
    /// Asks it to end, and kills it after the grace; nil means its own.
    func stop(_ id: String, grace: Duration?) async throws -> ContainerExit?
    /// Runs a command in a container, and kills it when it takes longer than `timeout`.
    func run(
        _ command: ExecSpecification, in id: String, timeout: Duration?, outputLimit: Int
    ) async throws -> ContainerEngine.CommandResult
    func remove(_ id: String, force: Bool, withVolumes: Bool) async throws
    /// Returns once it has ended.
    func wait(_ id: String) async throws -> ContainerExit
    /// Waits until its health is another than `known`, or a check fails while it starts; nil once it does not run, or where nothing is
    /// checked.
    func health(of id: String, besides known: ContainerHealth.Status?) async -> ContainerHealth.Status?

    /// Where its output is kept.
    func logReader(_ id: String) -> ContainerLog
    /// What those consume that run, by their IDs.
    func consumption(of ids: [String]) async -> [String: Consumption]
    /// What the whole machine consumes.
    func hostConsumption() async -> Consumption?
    /// The HTTP status with which the container answers a route's request; nil if it does not answer in time.
    func answer(of id: String, to check: TaskRouting.Check, at address: String, within limit: Duration) async -> Int?
    /// Makes one attempt of a readiness check or a leader check. Returns why it has failed; nil if it has passed.
    func attempt(_ check: TaskCheck, in id: String) async -> String?
    /// A page that the container serves.
    func page(of id: String, port: UInt16, path: String) async throws -> [UInt8]
}

extension ContainerEngine: TaskEngine {}
