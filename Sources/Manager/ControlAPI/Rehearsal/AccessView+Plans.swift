package import Model
package import Planning
import Platform
import Store

extension AccessView {
    /// The plan without the names of tasks whose services the caller may not read.
    package func redacting(_ plan: ServicePlan) -> ServicePlan {
        guard !isWhole else { return plan }
        var plan = plan
        for index in plan.steps.indices {
            plan.steps[index].task = redacting(task: plan.steps[index].task)
            plan.steps[index].reason = plan.steps[index].reason.map { redacting(in: $0) }
        }
        return plan
    }

    /// The task without the names and IDs of such tasks, which it has after a displacement. Their services may be gone by now.
    package func redacting(_ task: ClusterTask) -> ClusterTask {
        guard policy?.allows(.read, .task) == false else { return task }
        var task = task
        task.displaces = task.displaces?.filter { snapshot.get(ClusterTask.self, $0).map(shows) == true }
        if let note = task.status.error, let reason = task.status.reason, [.displaced, .displacing].contains(reason) {
            task.status.note(TaskNote(redacting(in: note, showsUnknown: false), reason))
        }
        return task
    }

    /// A message of the planners without the names of such tasks.
    ///
    /// - Parameter showsUnknown: whether a word with a dot stays if it names no service. A plan may be that of a new service.
    package func redacting(in message: String, showsUnknown: Bool = true) -> String {
        guard !isWhole else { return message }
        return message.split(byte: " ", omittingEmptySubsequences: false).map { word -> String in
            let (name, rest) = word.cut(byte: ",")
            guard name.contains(byte: ".") else { return String(word) }
            return redacting(task: String(name), showsUnknown: showsUnknown) + (rest.map { ",\($0)" } ?? "")
        }.joined(separator: " ")
    }

    /// - Parameter task: `web.1`, `agent.host2` or `agent`. Names of services and of nodes may have dots too.
    private func redacting(task: String, showsUnknown: Bool = true) -> String {
        let ends = task.utf8.indices.filter { task.utf8[$0] == UInt8(ascii: ".") } + [task.endIndex]
        let service = ends.reversed().compactMap { snapshot.named(Service.self, String(task[..<$0])).first }.first
        let isShown = service.map { shows($0) || policy?.allows(.read, .task, labels: $0.spec.labels) == true }
        return isShown ?? showsUnknown ? task : "(hidden)"
    }
}
