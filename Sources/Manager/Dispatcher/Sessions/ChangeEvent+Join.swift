import Model
import Store

extension ChangeEvent {
    /// Whether it has only admissions and first registrations of nodes.
    var isJoin: Bool {
        guard case .changes(_, let changes) = self, !changes.isEmpty else { return false }
        return changes.allSatisfy { change in
            guard change.table == Node.table, let new = change.after(Node.self) else { return false }
            return (change.before(Node.self) ?? new).status.reason == .joined
        }
    }
}
