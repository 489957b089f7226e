import Access
import ControlAPI
import Discovery
import Model
import Planning
import Platform
import Store

/// Checks the limits that a service sets for its stack's keys, and that it gets no keys of somebody else's service.
enum StackKeyRules {
    /// - Throws: `Refusal` for an invalid label.
    static func check(_ spec: ServiceSpec) throws(Refusal) {
        for kind in DiscoveryLimits.Kind.allCases {
            guard let text = spec.labels?[kind.rawValue], kind.parse(text) == nil else { continue }
            let form = kind == .size ? "a size such as 64m" : "a positive number"
            throw Refusal(.invalid, "the label \(kind.rawValue) must be \(form), not '\(text.prefix(60))'")
        }
        guard let absolute = spec.excludedKeys.first(where: { $0.hasPrefix(bytes: "/") || KeyOwner(key: $0) != nil })
        else { return }
        throw Refusal(
            .invalid,
            "the label \(BackupLabel.excludeKeys) takes prefixes below that of the stack, such as 'locks/', not '\(absolute.prefix(80))'"
        )
    }

    /// - Throws: `Refusal` if the caller lacks a permission.
    static func check(_ spec: ServiceSpec, after former: ServiceSpec?, in view: AccessView) throws {
        let isSameOwner = spec.keyOwner == former?.keyOwner
        let old = DiscoveryLimits(labels: isSameOwner ? former?.labels : nil)
        let new = DiscoveryLimits(labels: spec.labels)
        for kind in DiscoveryLimits.Kind.allCases where new[kind] > max(old[kind], kind.standard) {
            try view.check(.admin, .service, with: spec.labels, for: "a \(kind.rawValue) above \(kind.standard)")
        }
        // The record of a removed stack protects its keys. A service without a stack has no record.
        guard !isSameOwner, spec.stack == nil, let owner = spec.keyOwner, view.snapshot.keyCount(of: owner) > 0,
            view.policy?.allows(.write, .key, key: owner.prefix, isSingle: false) == false
        else { return }
        throw Refusal(
            .forbidden,
            "Permission denied: an earlier \(owner) has left keys, which the caller may not write. Choose another name, or ask an "
                + "administrator to run 'clusterctl kv rm --recurse \(owner.prefix)'")
    }
}
