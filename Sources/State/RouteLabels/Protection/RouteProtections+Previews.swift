package import Model
import Platform

/// Gives the protections of a stack to its previews.
extension RouteProtections {
    /// Gives the services of a preview the protections of their stack. They still have the hosts of their branch.
    ///
    /// - Parameter onlyIfStricter: whether a protection stays if that of the stack would admit a request that it refuses.
    /// - Returns: the hosts that cannot have them, and must not be served.
    package func pass(toPreview specs: inout [ServiceSpec], onlyIfStricter: Bool = false) -> Set<String> {
        var stack = self
        let own = RouteProtections(of: specs, readsTraefikLabels: false).routes
        let served = routes.filter { $0.route.options.redirect == nil && $0.route.tcpPort == nil }
        let isPrivate = served.allSatisfy { !$0.protection().isOpen }
        var hosts = Set(served.map(\.route.host))
        // A host that the stack lacks stands for one of the same service. A generated project has no other.
        for new in own where new.route.tcpPort == nil && hosts.insert(new.route.host).inserted {
            let related = served.filter { $0.serviceKey == new.serviceKey }
            let model = related.first { $0.label == new.label } ?? related.first ?? (isPrivate ? served.first : nil)
            stack.add(served.filter { $0.route.host == model?.route.host }.map { $0.moved(to: new.route.host) })
        }
        // The preview has its own copy of a secret, under another name.
        let counts = { (gap: ProtectionGap) in gap.kind != .auth || gap.isLoss }
        stack.closeGaps(in: &specs, beside: [], onlyIfStricter: onlyIfStricter, where: counts)
        let left = stack.gaps(in: RouteProtections(of: specs, readsTraefikLabels: false)).filter {
            onlyIfStricter ? $0.isLoss : counts($0)
        }
        return Set(left.filter { $0.place.tcpPort == nil }.map(\.weaker.route.host.text))
    }

    /// Gives the services of a deployed preview the protections of their stack, and removes the hosts that cannot have them.
    package func pass(toDeployedPreview specs: inout [ServiceSpec], onlyIfStricter: Bool) {
        let pairs = specs.flatMap { RouteValue.list($0.labels?[Label.previewHosts.name] ?? "") }.map { entry in
            let (host, origin) = entry.cut(byte: "=")
            return (String(host), String(origin ?? host))
        }
        let origins = Dictionary(pairs) { first, _ in first }
        let hosts = Dictionary(pairs.map { ($1, $0) }) { first, _ in first }
        var inBranch = specs
        for index in specs.indices {
            inBranch[index].labels = RouteLabels.moving(specs[index].labels ?? [:]) { origins[$0] ?? $0 }
        }
        var passed = inBranch
        let closed = pass(toPreview: &passed, onlyIfStricter: onlyIfStricter)
        for index in specs.indices {
            let before = RouteLabels.moving(inBranch[index].labels ?? [:]) { hosts[$0] ?? $0 }
            let after = RouteLabels.moving(passed[index].labels ?? [:]) { closed.contains($0) ? nil : hosts[$0] ?? $0 }
            if after != before { specs[index].labels = after }
        }
    }
}
