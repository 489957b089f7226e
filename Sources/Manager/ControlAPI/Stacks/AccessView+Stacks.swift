package import Access
import Compose
package import Model
package import Planning
import Platform
import Stacks
import Store

/// Rights to a stack as a whole.
extension AccessView {
    /// Whether the caller has this access to a stack: to its services, and to what users have stored in its record.
    ///
    /// - Parameters:
    ///   - known: the stack's services, if the caller of this function has them.
    ///   - withRecord: false for what does not show the variables.
    package func allows(
        _ access: AccessPolicy.Access, stack: String, services known: [Service]? = nil, withRecord: Bool = true
    ) -> Bool {
        guard let policy else { return true }
        let services = (known ?? snapshot.services(of: stack)).filter { !$0.spec.isOneTimeCommand }
        if withRecord, let record = snapshot.get(StackSettings.self, stack), !record.isBlank, !allows(access, record) {
            return false
        }
        let allowed = services.count { allows(access, $0) }
        if !services.isEmpty, allowed == 0 || allowed == services.count { return allowed > 0 }
        // Services that an administrator has added beside the releases do not count.
        guard let newest = snapshot.releases(of: stack).last else { return services.isEmpty }
        return allows(access, newest)
            || (try? snapshot.spec(of: newest))?.stack.services.allSatisfy {
                policy.allows(access, .service, labels: $0.spec.labels ?? [:])
            } == true
    }

    /// Checks that the caller may change a stack.
    package func checkOwner(of stack: String) throws(Refusal) {
        guard !allows(.write, stack: stack) else { return }
        throw Refusal(
            .forbidden,
            "Permission denied: \(caller) lacks write permission on the services of the stack \(stack) with "
                + "their labels. An administrator can give the stack a team's label with 'clusterctl stack configure "
                + "\(stack) --label'"
        )
    }

    /// Checks that the caller may make a preview or a copy of a stack under this name, which then belongs to that stack.
    package func checkName(_ name: String, forChildOf stack: String) throws(Refusal) {
        try checkOwner(of: stack)
        guard name.hasPrefix(bytes: stack + "-") || name.hasPrefix(bytes: stack + "_") else {
            throw Refusal(.forbidden, "Permission denied: \(caller) can only use a name that begins with \(stack)-")
        }
        guard snapshot.contains(AccessToken.self, where: { $0.policy.rules.contains { $0.stack == name } }) else {
            return
        }
        throw Refusal(
            .forbidden, "Permission denied: other users have permissions on a stack \(name). Use another name")
    }

    /// The owner of a new stack whose services get these labels from the caller.
    package func owner(ofStackWith labels: [String: String]?) -> StackSettings.Owner {
        StackSettings.Owner(team: policy?.team(writing: .service, with: labels))
    }

    /// The stacks whose images the caller may name; nil if no role limits it to these. Rules that somebody has written keep their reach.
    package var imageStacks: [String]? {
        guard let roles, !roles.contains(where: { $0.reachesAllImages(.write) }) else { return nil }
        let stacks = roles.filter { $0.name == .deployer }.flatMap { $0.stacks ?? [] }
        return stacks.isEmpty ? nil : stacks + stacks.flatMap(snapshot.children)
    }

    /// Nil for a caller whose rights hold for all images.
    package var imageLimit: ImageLimit? {
        guard let stacks = imageStacks else { return nil }
        let readsAll = roles?.contains { $0.reachesAllImages(.read) } == true
        let rows = Dictionary(grouping: snapshot.all(ImageOwner.self)) { stacks.contains($0.stack) }.mapValues {
            $0.map(\.id)
        }
        return ImageLimit(stacks: stacks, own: rows[true] ?? [], foreign: readsAll ? [] : rows[false] ?? [])
    }
}
