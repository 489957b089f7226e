import Model
import Planning
import Platform

extension ServiceValidation {
    /// Refuses discovery labels that would not work.
    static func checkDiscovery(_ spec: ServiceSpec) throws(Refusal) {
        let label = Label.discovery.name
        let grants = DiscoveryLabel.rules(in: spec.labels)
        guard spec.labels?[label] != nil else {
            if grants.isEmpty { return }
            throw Refusal(.invalid, "the labels \(label).* have no effect alone. Add \(label)=true")
        }
        guard spec.usesDiscovery else { return }
        guard !spec.isOnHostNetwork else {
            throw Refusal(
                .invalid,
                "a service on the host's network cannot use \(label), because it has no socket of its own. Use another network, "
                    + "or remove the label and use the node's port 8500")
        }
        guard spec.keyOwner != nil else {
            throw Refusal(
                .invalid, "with \(label), the name of the stack is a part of a key path. Use a name without a slash")
        }
        guard grants.count <= AccessPolicy.ruleLimit else {
            throw Refusal(
                .invalid,
                "the labels \(label).* list more than \(AccessPolicy.ruleLimit) names. Use prefixes, such as config/*")
        }
    }
}
