import APIClient
import Compose
import Model
import Platform
import Stacks

/// The changes of a stack in words, a line for each object.
enum StackChangesView {
    /// - Parameters:
    ///   - prunes: whether services that the files no longer have are removed.
    ///   - tasks: what becomes of the tasks, by the service's name, where that is known.
    static func lines(_ changes: StackChanges, prunes: Bool, tasks: [String: ServicePlan] = [:]) -> [String] {
        var lines = changes.networks.map { "+ network \($0.name)" }
        lines += changes.files.map { "+ \($0.kind.rawValue) \($0.spec.name)" }
        for change in changes.services {
            lines += change.portHandovers.map { "~ \($0.handoverText)" }
            let steps = tasks[change.spec.name ?? ""].map { PlannedChange.steps($0) } ?? []
            guard let existing = change.existing else {
                lines += ["+ service \(change.spec.name ?? "")  \(summary(change.spec))"] + steps
                continue
            }
            if change.differences.isEmpty {
                lines += ["~ service \(existing.name ?? "")  has failed and runs again"] + steps
                continue
            }
            // The managers know better: other ports, for example, replace tasks only in host mode.
            let actions = Set(tasks[change.spec.name ?? ""]?.steps.map(\.action) ?? [])
            let replaces = actions != [.stay] && change.differences.contains { $0.replacesTasks }
            lines.append("~ service \(existing.name ?? "")  \(replaces ? "its tasks are replaced" : "its tasks stay")")
            lines += change.differences.map { "    \($0.path): \($0.text)" } + steps
        }
        lines += changes.leftOver.map { service in
            let name = service.name ?? service.id
            return prunes ? "- service \(name)" : "  service \(name) is not in the files. It stays without --prune"
        }
        lines += changes.outdatedFiles.map { "- \($0.kind.rawValue) \($0.file.spec.name)  no service needs it" }
        return lines
    }

    /// `web:1, 3 replicas, ports 8080->80/tcp`
    static func summary(_ spec: ServiceSpec) -> String {
        var words = [spec.imageText]
        if let member = spec.group {
            words.append("\(member.role == .beside ? "beside" : "before") \(member.service)")
        } else if let replicas = spec.mode?.replicated?.replicas {
            words.append(replicas.of("replica"))
        } else {
            words.append(Service(id: "", createdAt: .zero, spec: spec).modeText)
        }
        let addresses = PortAddresses(of: spec)
        let ports = (spec.endpointSpec?.ports ?? []).map { $0.text(addresses) }
        if !ports.isEmpty { words.append("ports \(ports.joined(separator: ", "))") }
        return words.joined(separator: ", ")
    }

    /// Prints warnings about settings that clusters do not support, and other notices.
    static func warn(_ stack: Stack, _ changes: StackChanges, _ session: Session) {
        session.console.warn(of: Notice.summary(of: stack.notices) + changes.warnings)
    }
}
