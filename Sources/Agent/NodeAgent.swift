public import Engine
public import Model
public import Platform

/// The tasks of a node while it is a member of a cluster, run by the node's engine.
public actor NodeAgent {
    /// Between two checks whether all tasks have ended.
    private static let taskPoll = Duration.milliseconds(50)

    public nonisolated let engine: NodeEngine
    public nonisolated let usage: UsageRecorder
    public nonisolated let logs: LogKeeper
    private let loop: EventLoop
    /// Nil while the node is in no cluster.
    public private(set) var worker: Worker?

    public init(engine: NodeEngine, loop: EventLoop, retention: LogRetention = LogRetention()) {
        self.engine = engine
        self.loop = loop
        usage = UsageRecorder(engine: engine)
        logs = LogKeeper(engine: engine, retention: retention)
    }

    /// Resumes the tasks that were last assigned to this member. Later calls return the same worker.
    public func startTasks(
        nodeID: String, description: NodeDescription? = nil, images: (any NodeImages)? = nil,
        networking: any TaskNetworking
    ) async throws -> Worker {
        if let worker { return worker }
        let worker = try await Worker.open(
            nodeID: nodeID, description: description,
            path: TaskStore.path(of: nodeID, in: engine.configuration.dataDirectory),
            engine: engine.containers, images: images, networking: networking, loop: loop, beforeRemoval: logs.finish)
        if let other = self.worker { return other }
        self.worker = worker
        await passAnonymousVolumes()
        return worker
    }

    /// Gives an owner to the anonymous volumes of containers that were created without one, for example before their service had a
    /// single replica. The newest task of a slot has the data.
    func passAnonymousVolumes() async {
        guard let worker else { return }
        let tasks = await worker.machines.values.map(\.task).filter(\.passesAnonymousVolumes)
        for task in tasks.sorted(by: { $0.createdAt > $1.createdAt }) {
            guard let record = try? await engine.containers.record(task.containerID), record.startedAt != nil,
                record.specification.volumeOwner == nil
            else { continue }
            do {
                try await engine.containers.passAnonymousVolumes(
                    of: record.id, to: task.slotName, adding: task.labels(ofNewVolume: nil))
            } catch {
                Logger("agent").warning("cannot keep anonymous volumes", ["task": task.id, "error": "\(error)"])
            }
        }
    }

    /// Ends all tasks because the node leaves its cluster, and forgets them. The next start removes what is left after `limit`.
    public func endTasks(within limit: Duration) async {
        guard let worker else { return }
        await worker.stopAll()
        _ = try? await loop.time.poll(every: Self.taskPoll, within: limit) { await worker.tasks().isEmpty }
        self.worker = nil
        await logs.removeAll()
        await usage.removeAll()
        do {
            try Self.forgetTasks(in: engine.configuration.dataDirectory) { $0 == worker.nodeID }
        } catch {
            Logger("agent").warning("cannot remove the records of this node's tasks", ["error": "\(error)"])
        }
    }

    /// Removes the records of tasks that nodes had which this host is no more.
    public static func forgetTasks(in dataDirectory: String, where isFormer: (_ nodeID: String) -> Bool) throws {
        for name in try Files.list(dataDirectory) {
            guard let nodeID = TaskStore.nodeID(ofFile: name), isFormer(nodeID) else { continue }
            try Files.unlink("\(dataDirectory)/\(name)")
        }
    }
}
