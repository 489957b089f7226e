package import Model
package import Planning
import Platform
import Store

/// Whoever may deploy a stack may use its keys, because the stack's tasks can.
extension AccessView {
    /// The rules for the keys of the stacks that the caller may deploy.
    ///
    /// - Parameter key: a key or a prefix. If it belongs to a stack, only that stack is looked at.
    package func stackKeyRules(for key: String?) -> [AccessPolicy.Rule] {
        guard let policy, policy.mayAllow(.write, .service) else { return [] }
        let stacks: [String]
        if case .stack(let name)? = key.flatMap({ KeyOwner(key: $0) }) {
            stacks = [name]
        } else {
            let recorded: [String] = snapshot.all(StackSettings.self).map(\.id)
            stacks = Set(
                snapshot.all(Service.self).compactMap(\.spec.stack) + recorded + policy.rules.compactMap(\.stack)
            ).sorted()
        }
        return stacks.filter(ownsKeys).compactMap { KeyOwner(stack: $0, service: "") }.map {
            AccessPolicy.Rule(kind: .key, access: .write, prefix: $0.prefix)
        }
    }

    private func ownsKeys(of stack: String) -> Bool {
        let services: [Service] = snapshot.services(of: stack).filter { !$0.spec.isOneTimeCommand }
        guard allows(.write, stack: stack, services: services) else { return false }
        guard services.isEmpty else { return true }
        // Any team may deploy a stack under a free name. That gives it no right to the keys before it has done so.
        let labels = snapshot.get(StackSettings.self, stack)?.accessLabels(in: snapshot) ?? [StackLabel.name: stack]
        return policy?.allows(.write, .service, labels: labels) ?? true
    }
}
