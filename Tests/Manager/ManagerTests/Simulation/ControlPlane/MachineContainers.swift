import Agent
import DockerAPI
import Images
import Model
import Platform
import Raft

@testable import Engine
@testable import ManagerTestSupport

/// What containers of an image do.
enum PretendImage: String, CaseIterable {
    /// Runs until it is stopped.
    case steady
    /// Runs for some seconds, and ends well.
    case brief
    /// The same, but every third one fails.
    case flaky
    /// Runs for 5 to 20 s, and ends well.
    case lengthy
    /// Runs for a while, and fails.
    case faulty
    /// Does not start.
    case broken

    init(_ reference: String) { self = Self.allCases.first { reference.hasPrefix($0.rawValue) } ?? .steady }
}

/// The containers of a machine, without processes: they outlive its daemon. @unchecked: of the simulation's thread alone.
final class MachineContainers: TaskEngine, @unchecked Sendable {
    private struct Container {
        var record: ContainerRecord
        var waiters: [UnsafeContinuation<ContainerExit, Never>] = []
    }

    private unowned let simulation: ControlPlaneSimulation
    private let disk: MachineDisk
    private let clock: MachineClock
    private var containers: [String: Container] = [:]
    /// How often the machine has lost its power: what was being done then is never answered.
    private var boot = 0
    /// How often its daemon has started. The calls of a former one have no effect beside the next one.
    var daemonStarts = 0
    private var nextProcess: Int32 = 100

    init(_ simulation: ControlPlaneSimulation, disk: MachineDisk, clock: MachineClock) {
        self.simulation = simulation
        self.disk = disk
        self.clock = clock
    }

    /// Those that run, by the IDs of their tasks.
    var running: [String: ContainerSpecification] {
        var found: [String: ContainerSpecification] = [:]
        for container in containers.values where container.record.isAlive {
            found[Self.task(of: container.record)] = container.record.specification
        }
        return found
    }

    /// Of all containers, also of those that have ended.
    var taskIDs: Set<String> { Set(containers.values.map { Self.task(of: $0.record) }) }

    private static func task(of record: ContainerRecord) -> String {
        record.specification.labels["com.docker.swarm.task.id"] ?? ""
    }

    func losePower() {
        boot += 1
        for id in containers.keys.sorted() where containers[id]?.record.isAlive == true {
            end(id, code: 137, error: LostContainer.byReboot)
        }
    }

    /// Takes up to so long.
    private func work(_ milliseconds: UInt64) async throws {
        let begun = (boot, daemonStarts)
        try await clock.sleep(for: .milliseconds(Int64(1 + simulation.random.below(milliseconds))))
        if (boot, daemonStarts) != begun { await withUnsafeContinuation { (_: UnsafeContinuation<Void, Never>) in } }
    }

    private func end(_ id: String, code: Int32, error: String? = nil) {
        guard var container = containers[id], container.record.isAlive else { return }
        var exit = ContainerExit(code: code, wasOutOfMemory: false, at: clock.wall, error: error)
        if error == LostContainer.byReboot { exit.isLost = true }
        container.record.life.phase = .exited(.init(startedAt: container.record.startedAt, exit: exit))
        let waiters = container.waiters
        container.waiters = []
        containers[id] = container
        simulation.containers.ended(Self.task(of: container.record))
        simulation.volumes.ended(Self.task(of: container.record))
        disk.unmount(id)
        for waiter in waiters { waiter.resume(returning: exit) }
    }

    private func find(_ id: String) throws -> Container {
        guard let container = containers[id] else { throw EngineError(.notFound, "no such container") }
        return container
    }

    // MARK: Engine

    func list() async -> [ContainerRecord] { containers.values.map(\.record).sorted { $0.id < $1.id } }

    func record(_ id: String) async throws -> ContainerRecord { try find(id).record }

    /// The simulation runs no database servers.
    func otherServers(of id: String) async throws -> [OtherServer] { [] }
    func firstStart(of id: String) async throws -> FirstStart? { nil }

    func create(_ specification: ContainerSpecification) async throws -> ContainerRecord {
        try await work(300)
        guard containers[specification.id] == nil else { throw EngineError(.conflict, "the name is taken") }
        let record = ContainerRecord(
            specification: specification, image: ContentDigest(of: []), arguments: [],
            stopSignal: 15, createdAt: clock.wall)
        try disk.add(specification)
        containers[specification.id] = Container(record: record)
        return record
    }

    func renewFile(_ contentID: String, of id: String, with content: [UInt8]) async throws { _ = try find(id) }

    func start(_ id: String, contents: [String: [UInt8]]) async throws -> Int32 {
        try await work(200)
        var container = try find(id)
        let image = PretendImage(container.record.specification.image)
        if image == .broken { throw EngineError(.runtime, "exec: no such file") }
        try disk.mount(container.record.specification)
        nextProcess += 1
        container.record.life.phase = .running(.init(startedAt: clock.wall))
        containers[id] = container
        simulation.containers.began(Self.task(of: container.record), on: disk.nodeID)
        simulation.volumes.began(Self.task(of: container.record), container.record.specification, on: disk)
        switch image {
        case .steady, .broken: break
        case .brief: end(id, code: 0, within: 0..<5_000)
        case .flaky: end(id, code: simulation.random.below(3) == 0 ? 1 : 0, within: 0..<5_000)
        case .lengthy: end(id, code: 0, within: 5_000..<20_000)
        case .faulty: end(id, code: 1, within: 0..<20_000)
        }
        return nextProcess
    }

    private func end(_ id: String, code: Int32, within milliseconds: Range<UInt64>) {
        let begun = boot
        let life = milliseconds.lowerBound + simulation.random.below(UInt64(milliseconds.count))
        simulation.time.after(.milliseconds(life)) { [self] in
            if boot == begun { end(id, code: code) }
        }
    }

    func run(
        _ command: ExecSpecification, in id: String, timeout: Duration?, outputLimit: Int
    ) async throws -> ContainerEngine.CommandResult {
        try await work(200)
        if command.arguments == ["handover"] { simulation.leaders.handOver(from: Self.task(of: try find(id).record)) }
        return ContainerEngine.CommandResult(exitCode: try find(id).record.isAlive ? 0 : 137, output: [])
    }

    func stop(_ id: String, grace: Duration?) async throws -> ContainerExit? {
        let container = try find(id)
        simulation.containers.isToStop(Self.task(of: container.record))
        try await work(1_000)
        end(id, code: 143)
        return containers[id]?.record.exit
    }

    func remove(_ id: String, force: Bool, withVolumes: Bool) async throws {
        let container = try find(id)
        if container.record.isAlive { simulation.containers.isToStop(Self.task(of: container.record)) }
        try await work(100)
        end(id, code: 137)
        containers[id] = nil
        disk.forget(id)
    }

    func wait(_ id: String) async throws -> ContainerExit {
        _ = try find(id)
        return await withUnsafeContinuation { continuation in
            if let exit = containers[id]?.record.exit { return continuation.resume(returning: exit) }
            containers[id]?.waiters.append(continuation)
        }
    }

    func connectionsAreAccepted(by id: String) async {}
    func openPorts(of id: String, withLoopback: Bool) async -> Set<UInt16> { [] }
    func health(of id: String, besides known: ContainerHealth.Status?) async -> ContainerHealth.Status? { nil }
    func logReader(_ id: String) -> ContainerLog { ContainerLog(path: "/dev/null", time: SystemTime()) }
    func consumption(of ids: [String]) async -> [String: Consumption] { [:] }
    func hostConsumption() async -> Consumption? { nil }
    func answer(of id: String, to check: TaskRouting.Check, at address: String, within limit: Duration) async -> Int? {
        200
    }
    func attempt(_ check: TaskCheck, in id: String) async -> String? {
        try? await work(50)
        guard let record = containers[id]?.record, record.isAlive else { return "it is not running" }
        let running = Set(simulation.containers.running.keys)
        return simulation.leaders.passes(check, in: Self.task(of: record), running: running) ? nil : "refused"
    }
    func page(of id: String, port: UInt16, path: String) async throws -> [UInt8] { [] }
}

/// Sandboxes that are nothing but their answers. @unchecked: as the containers.
final class MachineNetworks: TaskNetworking, @unchecked Sendable {
    private unowned let simulation: ControlPlaneSimulation

    init(_ simulation: ControlPlaneSimulation) { self.simulation = simulation }

    private func work(_ milliseconds: UInt64) async throws {
        try await simulation.time.sleep(for: .milliseconds(Int64(1 + simulation.random.below(milliseconds))))
    }

    func apply(_ state: NetworkState) async throws { try await work(20) }
    func beginAnew() async {}
    func attach(_ task: ClusterTask) async throws -> ContainerNetwork {
        try await work(20)
        return ContainerNetwork(namespacePath: nil, hosts: "", resolverConfiguration: "")
    }
    func openDiscovery(for task: TaskCaller, token: String, sandboxID: String, path: String) async throws {}
    func detach(_ taskID: String) async throws { try await work(20) }
    func connect(_ container: OverlaySandbox, as tasks: [ClusterTask]) async throws -> OverlayPlace {
        OverlayPlace(endpoints: [])
    }
    func sweep(keeping taskIDs: Set<String>, containers: Set<String>) async throws {}
}
