internal import Model
internal import Platform
internal import Store

extension AccessView {
    /// The plan without the names of tasks whose services the caller may not read.
    func redacting(_ plan: ServicePlan) -> ServicePlan {
        guard !isWhole else { return plan }
        var plan = plan
        for index in plan.steps.indices {
            plan.steps[index].task = redacting(task: plan.steps[index].task)
            plan.steps[index].reason = plan.steps[index].reason.map { redacting(in: $0) }
        }
        return plan
    }

    /// A message of the planners without the names of such tasks.
    func redacting(in message: String) -> String {
        guard !isWhole else { return message }
        return message.split(byte: " ", omittingEmptySubsequences: false).map { word -> String in
            let (name, rest) = word.cut(byte: ",")
            guard name.contains(byte: ".") else { return String(word) }
            return redacting(task: String(name)) + (rest.map { ",\($0)" } ?? "")
        }.joined(separator: " ")
    }

    /// - Parameter task: `web.1`, `agent.host2` or `agent`. Names of services and of nodes may have dots too.
    private func redacting(task: String) -> String {
        let ends = task.utf8.indices.filter { task.utf8[$0] == UInt8(ascii: ".") } + [task.endIndex]
        let service = ends.reversed().compactMap { snapshot.named(Service.self, String(task[..<$0])).first }.first
        return service.map { shows($0) } ?? true ? task : "(hidden)"
    }
}
