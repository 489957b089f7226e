import Platform

/// The IDs of the services and checks that one task registers. The node and the catalog store them with the suffix `@task-ID`.
///
/// Clients assume an agent of their own, and replicas on one node choose the same IDs. The suffix keeps them apart, and tells every
/// node who owns an entry.
struct TaskScope: Sendable, Hashable {
    private static let marker = "@task-"

    let taskID: String

    init(taskID: String) { self.taskID = taskID }

    /// The scope of a stored ID; nil if no task has registered it.
    init?(ofID id: String) {
        guard let at = id.lastIndex(byte: "@"), let taskID = id[at...].after(bytes: Self.marker), !taskID.isEmpty
        else { return nil }
        self.taskID = String(taskID)
    }

    /// The stored form of an ID that the task uses. The task may also use that form, which it finds in the catalog.
    func stored(_ id: String) -> String { TaskScope(ofID: id) == self ? id : id + Self.marker + taskID }

    /// The task's own form of a stored ID.
    func plain(_ id: String) -> String {
        guard TaskScope(ofID: id) == self, let at = id.lastIndex(byte: "@") else { return id }
        return String(id[..<at])
    }
}
