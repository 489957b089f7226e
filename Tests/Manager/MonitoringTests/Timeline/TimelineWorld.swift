import HTTP
import Model
import Platform
import Store
import TestSupport

@testable import ManagerTestSupport
@testable import Monitoring

/// A cluster's state whose changes are recorded, with the nodes `n1` and `n2` and the service `web` of team `red` in the stack `shop`.
struct TimelineWorld {
    static let labels = ["team": "red", StackLabel.name: "shop"]

    let cluster: TestCluster
    let recorder: TimelineRecorder

    init() async throws {
        cluster = try await TestCluster()
        try await cluster.addNode("n1")
        try await cluster.addNode("n2")
        try await cluster.addService("web")
        try await cluster.change(Service.self, "web") { $0.spec.labels = Self.labels }
        recorder = TimelineRecorder(observing: cluster.store, clock: cluster.time, waking: Signal())
    }

    /// The texts of the records since the last call.
    func texts() -> [String] { recorder.take().map(\.entry.text) }

    static func task(_ id: String, slot: Int = 1, on nodeID: String? = "n1") -> ClusterTask {
        var task = ClusterTask(
            id: id, createdAt: start, spec: TaskSpec(containerSpec: ContainerSpec(image: "bb:1")), serviceID: "web",
            serviceName: "web", slot: slot, nodeID: nodeID)
        task.status.state = nodeID == nil ? .pending : .running
        return task
    }

    /// Adds a running task of `web`, and ends it.
    func end(
        _ id: String, as state: TaskState, code: Int? = nil, error: String? = nil, reason: TaskReason? = nil,
        _ prepare: (inout ClusterTask) -> Void = { _ in }
    ) async throws {
        var task = Self.task(id)
        prepare(&task)
        try await cluster.write { try $0.put(task) }
        try await cluster.change(ClusterTask.self, id) {
            $0.status = TaskStatus(
                timestamp: cluster.time.wall, state: state, error: error,
                containerStatus: .init(containerID: "c", exitCode: code))
            $0.status.reason = reason
        }
    }

    /// A finished record, so many seconds after `start`.
    static func record(
        _ kind: TimelineEntry.Kind, _ second: Int, about subject: String = "web", isRepetitive: Bool? = nil,
        labels: [String: String] = labels
    ) -> TimelineRecord {
        var record = TimelineRecord(
            kind, key: "\(subject)/\(second)", at: start + .seconds(second), about: subject,
            for: .init(kind == .node ? .node : .service, labels: labels), "\(kind.rawValue) of \(subject) at \(second)")
        record.isRepetitive = isRepetitive
        record.entry.stack = kind == .node ? nil : labels[StackLabel.name]
        record.entry.service = kind == .node || kind == .release ? nil : subject
        return record.finished()
    }
}
