import Engine
import Images
import Model
import Platform

/// Makes, starts, stops and removes the containers of tasks, with their sandboxes. Each step answers the task's next event.
///
/// The container of an attachment is somebody else's (`Worker+Attachments.swift`).
struct TaskContainers: Sendable {
    let nodeID: String
    /// This node, for placeholders in services.
    let description: NodeDescription?
    let engine: any TaskEngine
    let networking: any TaskNetworking
    let time: any TimeSource

    /// The exit of an attachment, which has no process of its own.
    var attachmentEnd: ContainerExit { ContainerExit(code: 0, wasOutOfMemory: false, at: time.wall) }

    /// - Parameter sharing: see `DatabaseRules.sharingContainers`.
    nonisolated(nonsending) func make(
        _ task: ClusterTask, as spec: ContainerSpec, sharing: [String] = []
    ) async throws -> TaskStateMachine.Event {
        // The managers have checked the placeholders; a service that is older than they are keeps its text.
        var expanded = (try? spec.expanded(for: TaskPlaceholders(task, nodeID: nodeID, node: description))) ?? spec
        var network: ContainerNetwork
        if let main = task.mainTask {
            let container = try await container(of: main)
            network = container.specification.network.shared(by: container.id)
            expanded.hostname = container.specification.hostname ?? String(container.id.prefix(12))
        } else {
            network = try await networking.attach(task)
            network.show(task.endpoints(), ports: task.nodePorts)
        }
        let id = Worker.containerID(task.id)
        // What a daemon that ended in the midst of it had made.
        if (try? await engine.record(id)) != nil { try await engine.remove(id, force: true, withVolumes: true) }
        do {
            var container = ContainerSpecification(task, expanded, nodeID: nodeID, network: network)
            container.database?.sharingContainers = sharing
            if task.spec.usesDiscovery { container.addDiscoveryToken() }
            _ = try await engine.create(container)
        } catch let error as ImageError where error.code == .notFound {
            throw ImageError(.notFound, error.message + " on this node. Run 'clusterctl image load' there to load it")
        }
        return .prepared
    }

    /// - Throws: `EngineError` where the main task has ended, and its network namespace with it.
    private nonisolated(nonsending) func container(of main: MainTask) async throws -> ContainerRecord {
        guard let record = try? await engine.record(Worker.containerID(main.id)),
            record.specification.network.namespacePath.map({ Files.exists($0) }) ?? true
        else { throw EngineError(.conflict, "the task whose network it shares has exited") }
        return record
    }

    /// - Parameter files: its secrets and configs.
    nonisolated(nonsending) func start(
        _ task: ClusterTask, files: [AssignedFile]
    ) async throws -> TaskStateMachine.Event {
        if task.spec.attachment != nil { return .started(pid: 0) }
        let id = Worker.containerID(task.id)
        try await openDiscovery(for: task)
        let pid = try await engine.start(id, contents: contents(of: files, for: task))
        let record = try await engine.record(id)
        return .started(pid: pid, isChecked: record.health != nil, exposedPorts: record.exposedPorts)
    }

    /// The data of the files by their IDs, with templates rendered.
    private nonisolated(nonsending) func contents(of files: [AssignedFile], for task: ClusterTask) async throws
        -> [String: [UInt8]]
    {
        let stored = Dictionary(files.map { ($0.id, $0.content.bytes) }) { first, _ in first }
        guard let container = task.spec.containerSpec else { return stored }
        var result = stored
        for file in files where file.isTemplate == true {
            let name = container.files.first { $0.id == file.id }?.name ?? file.id
            let placeholders = TaskPlaceholders(task, nodeID: nodeID, node: description)
            result[file.id] = try await runOnThread(named: "template") {
                try FileTemplate(file.content.bytes, name: name).render(for: container, placeholders, contents: stored)
            }
        }
        return result
    }

    /// The exit itself is the answer, so there is none if the container still runs.
    nonisolated(nonsending) func stop(_ task: ClusterTask) async throws -> TaskStateMachine.Event? {
        if task.spec.attachment != nil { return .exited(attachmentEnd) }
        let id = Worker.containerID(task.id)
        // No new ones come: the nodes have taken it out of the balance before.
        if !task.endpoints().isEmpty { await engine.connectionsAreAccepted(by: id) }
        do {
            _ = try await engine.stop(id, grace: nil)
            return nil
        } catch let error as EngineError where error.code == .notFound {
            return .exited(removal(error))
        }
    }

    /// Returns once the task's container has ended. It may have been removed before anybody waited for that.
    nonisolated(nonsending) func end(of taskID: String) async -> ContainerExit {
        do {
            var exit = try await engine.wait(Worker.containerID(taskID))
            if (try? await engine.record(Worker.containerID(taskID)))?.wasStopped == true { exit.isByUser = true }
            return exit
        } catch { return removal(error) }
    }

    /// The end of a container that is not there any more.
    private func removal(_ error: any Error) -> ContainerExit {
        ContainerExit(
            code: 137, wasOutOfMemory: false, at: time.wall,
            error: (error as? EngineError)?.message ?? String(describing: error))
    }

    nonisolated(nonsending) func release(_ task: ClusterTask) async throws -> TaskStateMachine.Event {
        try await networking.detach(task.id)
        return .done
    }

    nonisolated(nonsending) func remove(_ task: ClusterTask) async throws -> TaskStateMachine.Event {
        let id = Worker.containerID(task.id)
        if (try? await engine.record(id)) != nil {
            try await engine.remove(id, force: true, withVolumes: true)
        }
        try await networking.detach(task.id)
        return .done
    }
}
