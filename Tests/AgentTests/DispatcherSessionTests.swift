import ContainerTestSupport
import DockerAPI
import Engine
import Foundation
import Glibc
import Model
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Agent

@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15)))
struct DispatcherSessionTests {
    /// The workers' loop. Its clock stands still, so a session never times out, however busy the machine is.
    private static let loop = Result { try EventLoop(name: "sessions", time: HandClock()) }

    @Test("a session registers, reports, and starts afresh after a gap and a lost manager")
    func session() async throws {
        let node = try await TestNode.open(try TestFolder())
        let (worker, _) = try await openWorker(node, loop: Self.loop.get())
        let task = makeTask("echo one; echo two >&2; sleep 600")
        let period: Int64 = 100_000_000
        let manager = FakeManager { message in
            switch message {
            case .register:
                [
                    .registered(Session(id: "x", heartbeatPeriodNanoseconds: period, managers: [])),
                    .assignments(AssignmentSet(sequence: 1, tasks: [task], networkState: NetworkState(revision: 1))),
                ]
            case .heartbeat: [.heartbeat(periodNanoseconds: period)]
            default: []
            }
        }
        let description = NodeDescription(
            hostname: "h", platform: .init(architecture: "x86_64", os: "linux"), resources: Resources(),
            engine: EngineDescription(engineVersion: "1"))
        let session = DispatcherSession(
            worker: worker, connector: manager,
            registration: { Registration(description: description, dataPathAddress: "10.0.0.1", statuses: []) })
        let running = Task { await session.run() }
        try await eventually { manager.statuses[task.id]?.state == .running }
        try await eventually {
            manager.received.contains { if case .heartbeat("x", .some) = $0 { true } else { false } }
        }

        manager.say(.logSubscribe(LogSubscription(id: "l1", taskIDs: [task.id], options: LogOptions(follow: true))))
        try await eventually {
            let entries = manager.received.flatMap { message -> [LogEntry] in
                if case .logBatch(let batch) = message, batch.subscription == "l1" {
                    batch.entries(from: "n")
                } else {
                    []
                }
            }
            return Set(entries.map { String(decoding: $0.bytes, as: UTF8.self) }) == ["one\n", "two\n"]
        }

        #expect(manager.registrations.count == 1)
        manager.say(.assignmentChanges(AssignmentChanges(sequence: 9)))
        try await eventually { manager.registrations.count == 2 }
        // It beats once more when it is registered again: that it was connected before says nothing.
        func beats() -> Int { manager.received.filter { if case .heartbeat = $0 { true } else { false } }.count }
        let before = beats()
        try await eventually { beats() > before }
        #expect(manager.registrations.last?.statuses.first?.status.state == .running)

        manager.say(.assignmentChanges(AssignmentChanges(sequence: 2, removedTasks: [task.id])))
        try await eventually { await worker.tasks().isEmpty }
        running.cancel()
        _ = await running.value
        await node.close()
    }

    @Test func leaderOlderThanTheLastReleaseIsLeftAndTasksKeepRunning() async throws {
        let node = try await TestNode.open(try TestFolder())
        let (worker, _) = try await openWorker(node, loop: Self.loop.get())
        let task = makeTask("sleep 600")
        await worker.apply(AssignmentSet(sequence: 1, tasks: [task], networkState: NetworkState(revision: 1)))
        try await eventually { await worker.tasks().map(\.status.state) == [.running] }
        let json: String = #"{"id":"x","heartbeatPeriodNanoseconds":600000000000,"managers":[],"level":2}"#
        let old = try JSON.decode(Session.self, from: Array(json.utf8))
        let empty = AssignmentSet(sequence: 1, tasks: [], networkState: NetworkState(revision: 2))
        let manager = FakeManager { if case .register = $0 { [.registered(old), .assignments(empty)] } else { [] } }
        let description = NodeDescription(
            hostname: "h", platform: .init(architecture: "x86_64", os: "linux"), resources: Resources(),
            engine: EngineDescription(engineVersion: "1"))
        let session = DispatcherSession(
            worker: worker, connector: manager,
            registration: { Registration(description: description, dataPathAddress: "10.0.0.1", statuses: []) })
        let running = Task { await session.run() }
        try await eventually { manager.registrations.count >= 2 }
        #expect(await !session.isConnected)
        #expect(await worker.tasks().map(\.status.state) == [.running])
        running.cancel()
        _ = await running.value
        await worker.stopAll()
        try await eventually { await worker.tasks().isEmpty }
        await node.close()
    }

    @Test func otherManagersAreToldAndAnotherOrderOfThemIsNot() async throws {
        let node = try await TestNode.open(try TestFolder())
        let (worker, _) = try await openWorker(node, loop: Self.loop.get())
        let registered = Session(id: "x", heartbeatPeriodNanoseconds: 600_000_000_000, managers: [])
        let manager = FakeManager { message in
            if case .register = message { [.registered(registered)] } else { [] }
        }
        let description = NodeDescription(
            hostname: "h", platform: .init(architecture: "x86_64", os: "linux"), resources: Resources(),
            engine: EngineDescription(engineVersion: "1"))
        let told = Mutex<[[ManagerEndpoint]]>([])
        let session = DispatcherSession(
            worker: worker, connector: manager, onManagers: { managers in told.withLock { $0.append(managers) } },
            registration: { Registration(description: description, dataPathAddress: "10.0.0.1", statuses: []) })
        let running = Task { await session.run() }
        try await eventually { await session.isConnected }
        let (one, two) = (
            ManagerEndpoint(nodeID: "m1", address: "10.0.0.1:2377"),
            ManagerEndpoint(nodeID: "m2", address: "10.0.0.2:2377")
        )
        // Another order is another leader, not other managers.
        for managers in [[one, two], [two, one], [], [two]] { manager.say(.managers(managers)) }
        try await eventually { told.withLock { $0 } == [[one, two], [two]] }
        running.cancel()
        _ = await running.value
        await node.close()
    }

    @Test("a node registers again when it has something new to say of itself")
    func registersAgain() async throws {
        let node = try await TestNode.open(try TestFolder())
        let (worker, _) = try await openWorker(node, loop: Self.loop.get())
        let manager = FakeManager { message in
            if case .register = message {
                [.registered(Session(id: "x", heartbeatPeriodNanoseconds: 60_000_000_000, managers: []))]
            } else {
                []
            }
        }
        let changes = Mutex<[Signal]>([])
        let hostname = Mutex("before")
        let session = DispatcherSession(
            worker: worker, connector: manager, onConnection: { signal in changes.withLock { $0.append(signal) } },
            registration: {
                Registration(
                    description: NodeDescription(
                        hostname: hostname.withLock { $0 }, platform: .init(architecture: "x86_64", os: "linux"),
                        resources: Resources(), engine: EngineDescription(engineVersion: "1")),
                    dataPathAddress: "10.0.0.1", statuses: [])
            })
        let running = Task { await session.run() }
        try await eventually { await session.isConnected }
        hostname.withLock { $0 = "after" }
        changes.withLock { $0.last }?.wake()
        try await eventually { manager.registrations.map(\.description.hostname) == ["before", "after"] }
        #expect(changes.withLock { $0.count } == 1, "over the same connection")
        running.cancel()
        _ = await running.value
        await node.close()
    }

    @Test("tasks end before a host shuts down") func hostShutdown() async throws {
        let node = try await TestNode.open(try TestFolder())
        let (worker, _) = try await openWorker(node, loop: Self.loop.get())
        let task = makeTask("sleep 600")
        let session = Session(
            id: "x", heartbeatPeriodNanoseconds: 60_000_000_000, managers: [])
        let manager = FakeManager { message in
            guard case .register(let registration) = message else { return [] }
            if registration.isShuttingDown != true {
                return [
                    .registered(session),
                    .assignments(AssignmentSet(sequence: 1, tasks: [task], networkState: NetworkState(revision: 1))),
                ]
            }
            var stopped = task
            stopped.desiredState = .shutdown
            return [.registered(session), .assignmentChanges(AssignmentChanges(sequence: 2, updatedTasks: [stopped]))]
        }
        let description = NodeDescription(
            hostname: "h", platform: .init(architecture: "x86_64", os: "linux"), resources: Resources(),
            engine: EngineDescription(engineVersion: "1"))
        let agent = DispatcherSession(
            worker: worker, connector: manager,
            registration: { Registration(description: description, dataPathAddress: "10.0.0.1", statuses: []) })
        let running = Task { await agent.run() }
        try await eventually { manager.statuses[task.id]?.state == .running }
        #expect(await agent.handOverTasks(within: .seconds(600)))
        #expect(await worker.tasks().map(\.status.state) == [.shutdown])
        #expect(await agent.ending?.isConfirmed == true)
        await worker.stopAll()
        try await eventually { await worker.tasks().isEmpty }
        running.cancel()
        _ = await running.value
        await node.close()
    }

    @Test("a stop is announced and confirmed", arguments: [true, false])
    func plannedStop(isConnected: Bool) async throws {
        let node = try await TestNode.open(try TestFolder())
        let (worker, _) = try await openWorker(node, loop: Self.loop.get())
        let session = Session(
            id: "x", heartbeatPeriodNanoseconds: 60_000_000_000, managers: [])
        let manager = FakeManager { if case .register = $0 { [.registered(session)] } else { [] } }
        let description = NodeDescription(
            hostname: "h", platform: .init(architecture: "x86_64", os: "linux"), resources: Resources(),
            engine: EngineDescription(engineVersion: "1"))
        let agent = DispatcherSession(
            worker: worker, connector: manager,
            registration: { Registration(description: description, dataPathAddress: "10.0.0.1", statuses: []) })
        let running = Task {
            if !isConnected { try await eventually { await agent.ending != nil } }
            await agent.run()
        }
        if isConnected { try await eventually { await agent.isConnected } }
        #expect(await agent.announceStop(within: .seconds(600)))
        #expect(manager.registrations.map(\.isStopping) == (isConnected ? [nil, true] : [true]))
        running.cancel()
        try await running.value
        await node.close()
    }

    @Test("a node says which network state it holds, and gets the whole one where changes build on another")
    func networkChanges() async throws {
        let node = try await TestNode.open(try TestFolder())
        let (worker, networking) = try await openWorker(node, loop: Self.loop.get())
        let period: Int64 = 600_000_000_000
        let manager = FakeManager { message in
            switch message {
            case .register:
                [
                    .registered(
                        Session(id: "x", heartbeatPeriodNanoseconds: period, managers: [])),
                    .assignments(AssignmentSet(sequence: 1, tasks: [], networkState: NetworkState(revision: 4))),
                ]
            case .heartbeat: [.heartbeat(periodNanoseconds: period)]
            default: []
            }
        }
        let description = NodeDescription(
            hostname: "h", platform: .init(architecture: "x86_64", os: "linux"), resources: Resources(),
            engine: EngineDescription(engineVersion: "1"))
        let session = DispatcherSession(
            worker: worker, connector: manager,
            registration: { Registration(description: description, dataPathAddress: "10.0.0.1", statuses: []) })
        let running = Task { await session.run() }
        func acknowledged() -> [UInt64] {
            manager.received.compactMap { if case .networksApplied(let revision) = $0 { revision } else { nil } }
        }
        try await eventually { acknowledged() == [4] }
        #expect(manager.registrations.first?.allAbilities.contains(.imageSharing) == false, "it has no images")
        let next = NetworkStateChanges(base: 4, revision: 6)
        manager.say(.assignmentChanges(AssignmentChanges(sequence: 2, networkChanges: next)))
        try await eventually { acknowledged() == [4, 6] }
        manager.say(.assignmentChanges(AssignmentChanges(sequence: 3, networkChanges: next)))
        try await eventually { acknowledged() == [4, 6, 4] }
        #expect(manager.registrations.count == 2)
        #expect(networking.applied.withLock { $0 } == [4, 6, 0, 4], "the whole state counts")
        running.cancel()
        _ = await running.value
        await node.close()
    }

    @Test func aNodeThatTheClusterHasRemovedIsNotConnected() async throws {
        let node = try await TestNode.open(try TestFolder())
        let (worker, _) = try await openWorker(node, loop: Self.loop.get())
        let registered = Session(id: "x", heartbeatPeriodNanoseconds: 600_000_000_000, managers: [])
        let manager = FakeManager { message in
            if case .register = message { [.registered(registered), .refused(reason: "removed")] } else { [] }
        }
        let description = NodeDescription(
            hostname: "h", platform: .init(architecture: "x86_64", os: "linux"), resources: Resources(),
            engine: EngineDescription(engineVersion: "1"))
        let session = DispatcherSession(
            worker: worker, connector: manager,
            registration: { Registration(description: description, dataPathAddress: "10.0.0.1", statuses: []) })
        await session.run()
        #expect(await !session.isConnected)
        await node.close()
    }

    /// A manager that lost the others knows no leader, and is the first in its own list.
    @Test("a node that is sent from one manager back to the same asks the others")
    func redirects() async throws {
        let node = try await TestNode.open(try TestFolder())
        let (worker, _) = try await openWorker(node, loop: Self.loop.get())
        let all = (1...3).map { ManagerEndpoint(nodeID: "m\($0)", address: "10.0.0.\($0):2377") }
        let asked = AskedManagers()
        let manager = FakeManager { message in
            if case .register = message { [.redirect(all)] } else { [] }
        }
        let description = NodeDescription(
            hostname: "h", platform: .init(architecture: "x86_64", os: "linux"), resources: Resources(),
            engine: EngineDescription(engineVersion: "1"))
        let session = DispatcherSession(
            worker: worker, connector: Connector(manager: manager, asked: asked), managers: all,
            registration: { Registration(description: description, dataPathAddress: "10.0.0.1", statuses: []) })
        let running = Task { await session.run() }
        try await eventually { Set(asked.first.withLock { $0 }) == ["m1", "m2", "m3"] }
        running.cancel()
        _ = await running.value
        await node.close()
    }

    private final class AskedManagers: Sendable {
        let first = Mutex<[String]>([])
    }

    private struct Connector: DispatcherConnector {
        let manager: FakeManager
        let asked: AskedManagers

        func connect(to managers: [ManagerEndpoint], turn: Duration) async throws -> any DispatcherConnection {
            asked.first.withLock { $0.append(managers.first?.nodeID ?? "") }
            return try await manager.connect(to: managers, turn: turn)
        }
    }
}
