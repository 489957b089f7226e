import Compose
import Model
package import Planning
import RouteLabels

extension Role {
    /// The stacks, and the domains, of one role.
    private static let entryLimit = 50

    /// - Throws: `Refusal` for limits that the role cannot have.
    package func check() throws(Refusal) {
        guard stacks == nil || name == .viewer || name == .deployer else {
            throw Refusal(.invalid, "only a viewer or a deployer can be limited to stacks")
        }
        guard domains == nil || name == .deployer && stacks != nil else {
            throw Refusal(.invalid, "only a deployer of single stacks has domains. Other deployers may use all")
        }
        guard [stacks, domains].allSatisfy({ (1...Self.entryLimit).contains($0?.count ?? 1) }) else {
            throw Refusal(.invalid, "a role can have 1 to \(Self.entryLimit) stacks, and as many domains")
        }
        if let wrong = stacks?.first(where: { !Stack.isName($0) }) {
            throw Refusal(.invalid, "'\(wrong.prefix(64))' is not a valid stack name")
        }
        if let wrong = domains?.first(where: { RouteHost($0)?.isPattern != false }) {
            throw Refusal(.invalid, "'\(wrong.prefix(64))' is not a domain such as example.com")
        }
    }
}
