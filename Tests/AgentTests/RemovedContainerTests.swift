import ContainerTestSupport
import Engine
import Model
import TestSupport
import Testing

@testable import Agent

/// A node's engine whose containers are removed, by somebody else, just before the first wait for their end.
private struct VanishingContainers: TaskEngine {
    let engine: ContainerEngine

    func wait(_ id: String) async throws -> ContainerExit {
        try await engine.remove(id, force: true, withVolumes: false)
        return try await engine.wait(id)
    }

    func list() async -> [ContainerRecord] { await engine.list() }
    func record(_ id: String) async throws -> ContainerRecord { try await engine.record(id) }
    func create(_ specification: ContainerSpecification) async throws -> ContainerRecord {
        try await engine.create(specification)
    }
    func otherServers(of id: String) async throws -> [OtherServer] { try await engine.otherServers(of: id) }
    func firstStart(of id: String) async throws -> FirstStart? { try await engine.firstStart(of: id) }
    func start(_ id: String, contents: [String: [UInt8]]) async throws -> Int32 {
        try await engine.start(id, contents: contents)
    }
    func renewFile(_ contentID: String, of id: String, with content: [UInt8]) async throws {
        try await engine.renewFile(contentID, of: id, with: content)
    }
    func connectionsAreAccepted(by id: String) async { await engine.connectionsAreAccepted(by: id) }
    func openPorts(of id: String, withLoopback: Bool) async -> Set<UInt16> {
        await engine.openPorts(of: id, withLoopback: withLoopback)
    }
    func stop(_ id: String, grace: Duration?) async throws -> ContainerExit? {
        try await engine.stop(id, grace: grace)
    }
    func run(
        _ command: ExecSpecification, in id: String, timeout: Duration?, outputLimit: Int
    ) async throws -> ContainerEngine.CommandResult {
        try await engine.run(command, in: id, timeout: timeout, outputLimit: outputLimit)
    }
    func remove(_ id: String, force: Bool, withVolumes: Bool) async throws {
        try await engine.remove(id, force: force, withVolumes: withVolumes)
    }
    func health(of id: String, besides known: ContainerHealth.Status?) async -> ContainerHealth.Status? {
        await engine.health(of: id, besides: known)
    }
    func logReader(_ id: String) -> ContainerLog { engine.logReader(id) }
    func consumption(of ids: [String]) async -> [String: Consumption] { await engine.consumption(of: ids) }
    func hostConsumption() async -> Consumption? { await engine.hostConsumption() }
    func answer(of id: String, to check: TaskRouting.Check, at address: String, within limit: Duration) async -> Int? {
        await engine.answer(of: id, to: check, at: address, within: limit)
    }
    func attempt(_ check: TaskCheck, in id: String) async -> String? { await engine.attempt(check, in: id) }
    func page(of id: String, port: UInt16, path: String) async throws -> [UInt8] {
        try await engine.page(of: id, port: port, path: path)
    }
}

@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15)))
struct RemovedContainerTests {
    @Test func removalRightAfterTheStartEndsTheTask() async throws {
        let node = try await TestNode.open(try TestFolder())
        let networking = try BareNetworking(folder: node.folder.path + "/net")
        let worker = try await Worker.open(
            nodeID: "n1", path: node.folder.path + "/data/tasks.db", engine: VanishingContainers(engine: node.engine),
            networking: networking, loop: node.loop)
        let task = makeTask("sleep 600")
        await worker.apply(AssignmentSet(sequence: 1, tasks: [task], networkState: NetworkState(revision: 1)))
        try await eventually { await taskState(worker, task.id) == .failed }
        let status = await worker.tasks().first?.status
        #expect(status?.containerStatus?.exitCode == 137)
        #expect(status?.error?.contains("No such container") == true)
        try await eventually { networking.sandboxes.isEmpty }
        await node.close()
    }

    @Test func containersOfAFormerNodeAreGoneBeforeTheNewOneTakesTasks() async throws {
        let node = try await TestNode.open(try TestFolder())
        var specification = node.specification("sleep 600")
        specification.labels[TaskLabels.taskID] = "former"
        _ = try await node.run(specification)
        _ = try await openWorker(node)
        #expect(await node.engine.list().isEmpty)
        await node.close()
    }
}
