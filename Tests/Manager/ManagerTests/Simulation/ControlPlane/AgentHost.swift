import Agent
import Glibc
import ManagerTestSupport
import Model
import Planning
import Synchronization
import TestSupport

@testable import Manager
@testable import ManagerTestSupport
@testable import Platform

/// One machine that runs tasks: its containers and its disk, what its agent has written down, and the agent while there is one. @unchecked: of the
/// simulation's thread alone.
final class AgentHost: @unchecked Sendable {
    /// The loop that the agent's worker lives on. A process that has ended takes no more turns, whatever its tasks were at.
    final class Life: @unchecked Sendable {
        let loop: EventLoop
        let volumes: MachineVolumes
        private var driver: EventLoop.Driver
        var task: Task<Void, Never>?

        init(_ name: String, _ clock: MachineClock, _ volumes: MachineVolumes) throws {
            self.volumes = volumes
            loop = try EventLoop(drivenAs: name, time: clock)
            driver = EventLoop.Driver(loop)
        }

        var nextTime: UInt64 {
            loop.state.withLock { $0.queue.isEmpty ? $0.timers.earliest.map { UInt64($0) } ?? .max : 0 }
        }

        func turn() { _ = driver.turn(until: 0) }
    }

    private unowned let simulation: ControlPlaneSimulation
    let id: String
    let clock: MachineClock
    let disk: MachineDisk
    private let address: String
    private let folder: String
    private var starts = 0
    private(set) var containers: MachineContainers!
    private(set) var life: Life?
    /// Whether its kernel answers probes: from the first start of the agent to a power loss.
    private var answersProbes = false
    /// What keeps its agent from a manager at present, and when that last ended.
    private var troubles = 0
    private var lastTrouble: UInt64 = 0

    init(_ simulation: ControlPlaneSimulation, number: Int, folder: String) {
        self.simulation = simulation
        id = "node\(number)"
        address = "192.0.2.\(number)"
        self.folder = folder
        clock = MachineClock(simulation.time)
        disk = MachineDisk(nodeID: id)
        containers = MachineContainers(simulation, disk: disk, clock: clock)
    }

    func beginTrouble() { troubles += 1 }

    func endTrouble() {
        troubles = max(0, troubles - 1)
        lastTrouble = simulation.time.now
    }

    /// Whether its agent has been able to reach all managers for so long.
    func isWell(for duration: Duration) -> Bool {
        troubles == 0 && simulation.time.now - lastTrouble > UInt64(duration.nanoseconds)
    }

    func start() throws {
        guard life == nil else { return }
        containers.daemonStarts += 1
        answersProbes = true
        let path = try takeRecords()
        let life = try Life(id, clock, MachineVolumes(simulation, disk: disk))
        self.life = life
        let registration = Registration(
            description: TestCluster.description(id), dataPathAddress: address, clusterAddress: "\(address):2377",
            statuses: [], abilities: [.ipv6, .bridgeFiltering])
        let networking = MachineNetworks(simulation)
        life.task = Task { [self] in
            do {
                let worker = try await Worker.open(
                    nodeID: id, path: path, engine: containers, networking: networking, loop: life.loop)
                let session = DispatcherSession(
                    worker: worker, connector: HostConnector(host: self, life: life),
                    managers: simulation.managers.map(\.endpoint), volumes: life.volumes,
                    machineMarks: { [id] in [id] },
                    probeNodes: { [self] in probe($0.keys.sorted()) },
                    jitter: { [simulation] in simulation.jitter },
                    registration: { registration })
                await session.run()
                // The cluster has removed it, or the process ends.
            } catch { simulation.fail("\(id) cannot open its tasks: \(error)") }
        }
    }

    /// What the last process has written, in files of this one: the former still has its own open.
    private func takeRecords() throws -> String {
        let former = "\(folder)/\(id)-\(starts).db"
        starts += 1
        let path = "\(folder)/\(id)-\(starts).db"
        for suffix in ["", "-wal"] where Files.exists(former + suffix) {
            try Files.write(path + suffix, try Files.read(former + suffix, limit: 1 << 28))
        }
        return path
    }

    func stop(byPowerLoss: Bool) {
        if let life {
            self.life = nil
            life.volumes.hasEnded = true
            simulation.loseWires(silently: byPowerLoss) { $0.nodeID == self.id }
            life.task?.cancel()
        }
        if byPowerLoss {
            answersProbes = false
            containers.losePower()
        }
    }

    private func probe(_ nodeIDs: [String]) -> [String] {
        nodeIDs.filter { other in
            simulation.nodes.contains { $0.id == other && $0.answersProbes }
                && simulation.delay(between: id, other) != nil
        }
    }

    fileprivate func connect(_ life: Life, to managers: [ManagerEndpoint]) async throws -> DispatchWire.AgentEnd {
        var asked: Set<String> = []
        for endpoint in managers + simulation.managers.map(\.endpoint) where asked.insert(endpoint.nodeID).inserted {
            guard self.life === life, let host = simulation.managers.first(where: { $0.id == endpoint.nodeID }) else {
                break
            }
            guard let delay = simulation.delay(between: id, host.id) else {
                try await clock.sleep(for: .milliseconds(250))
                continue
            }
            try await clock.sleep(for: delay * 3)
            guard self.life === life, let manager = host.life?.manager else { continue }
            let wire = simulation.wire(between: id, host.id)
            Task { [id] in await manager.serve(DispatchWire.ManagerEnd(wire: wire), nodeID: id) }
            return DispatchWire.AgentEnd(wire: wire)
        }
        throw DispatchWire.Closed()
    }
}

private struct HostConnector: DispatcherConnector {
    let host: AgentHost
    let life: AgentHost.Life

    func connect(to managers: [ManagerEndpoint], turn: Duration) async throws -> any DispatcherConnection {
        try await host.connect(life, to: managers)
    }
}
