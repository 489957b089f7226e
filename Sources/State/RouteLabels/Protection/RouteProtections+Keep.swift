package import Model
import Platform

/// Gives protections to the routes of other services.
extension RouteProtections {
    /// Keeps these protections where they are stricter than those of the services. Labels that cannot be compared stay as they are.
    ///
    /// - Parameters:
    ///   - others: the services of the stack that stay as they are.
    ///   - definitions: the stack's definition before and after the change. Where they differ, somebody has edited a protection, and
    ///     the edit counts. Nil for a rollback, which edits nothing.
    package func keep(
        in specs: inout [ServiceSpec], beside others: [ServiceSpec] = [],
        definitions: (former: RouteProtections, new: RouteProtections)? = nil
    ) {
        closeGaps(in: &specs, beside: others, onlyIfStricter: true, base: definitions?.former) { gap in
            // It may be a mistake that keeps the router from being served.
            guard gap.kind != .middleware || gap.weaker.protection().isOpen else { return false }
            return definitions.map { $0.former.agrees(with: $0.new, about: gap) } ?? true
        }
    }

    /// Keeps the protections that an override gives to a service whose route has passed to another service or label. The definition
    /// lacks them from then on, although nobody has removed them.
    ///
    /// - Parameters:
    ///   - labels: the names of the labels that the override sets, by the names of the services within the stack.
    ///   - former: the definition in force.
    package func keep(
        overridden labels: [String: Set<String>], of former: RouteProtections, in specs: inout [ServiceSpec],
        beside others: [ServiceSpec]
    ) {
        guard !labels.isEmpty else { return }
        closeGaps(in: &specs, beside: others, onlyIfStricter: true) { gap in
            guard gap.kind != .middleware || gap.weaker.protection().isOpen, let old = former.serving(gap.origin),
                (old.serviceKey, old.label ?? "") != (gap.weaker.serviceKey, gap.weaker.label ?? "")
            else { return false }
            return labels[old.serviceKey, default: []].contains { old.takes(gap.kind, from: $0) }
        }
    }

    /// Gives the services these protections wherever their own are weaker.
    ///
    /// - Parameter cause: a definition that has replaced this one. Only the protections that it has changed are then restored.
    package func restore(
        in specs: inout [ServiceSpec], beside others: [ServiceSpec] = [], changedBy cause: RouteProtections? = nil
    ) {
        closeGaps(in: &specs, beside: others, onlyIfStricter: false) { gap in
            cause.map { !agrees(with: $0, about: gap) } ?? true
        }
    }

    /// Whether two definitions give the requests of a gap the same protection.
    private func agrees(with later: RouteProtections, about gap: ProtectionGap) -> Bool {
        let open = RouteProtection(of: WebRoute(host: .any))
        let former = serving(gap.origin)?.protection(at: gap.origin) ?? open
        return former.isSame(as: later.serving(gap.place)?.protection(at: gap.place) ?? open, in: gap.kind)
    }

    /// - Parameters:
    ///   - onlyIfStricter: whether a gap stays if closing it would admit a request that the service refuses.
    ///   - base: see `ProtectionGap.closed`.
    func closeGaps(
        in specs: inout [ServiceSpec], beside others: [ServiceSpec], onlyIfStricter: Bool,
        base: RouteProtections? = nil,
        where isWanted: (ProtectionGap) -> Bool
    ) {
        let later = RouteProtections(of: specs + others, readsTraefikLabels: settings.readsTraefikLabels == true)
        for gap in gaps(in: later) where isWanted(gap) {
            guard let index = specs.firstIndex(where: { $0.name == gap.weaker.spec.name }) else { continue }
            // An earlier gap may have changed the service.
            let before = later.only(specs[index])
            guard let current = before.serving(gap.place), current.route.host == gap.place.host else { continue }
            let spec = gap.closed(in: current, base: base?.serving(gap.origin)?.spec)
            let after = later.only(spec)
            guard let closed = after.serving(gap.place),
                !closed.protection(at: gap.place).isWeaker(than: gap.stricter.protection(at: gap.origin), in: gap.kind),
                !onlyIfStricter || before.gaps(in: after).isEmpty
            else { continue }
            specs[index] = spec
        }
    }
}

extension ServiceSpec {
    /// This earlier version of a service, with the stricter protections of the present one.
    ///
    /// - Parameter isAutomatic: whether no user has asked for the rollback. It then opens no port beside a protected route.
    package func keepingProtections(of present: ServiceSpec, isAutomatic: Bool) -> ServiceSpec {
        var specs = [self]
        let protections = RouteProtections(of: [present])
        protections.keep(in: &specs)
        if isAutomatic { protections.closeNewPorts(of: &specs[0]) }
        // An earlier version of a secret has passwords that were changed since.
        for label in RouteLabels.lists(in: labels ?? [:]).map({ "\($0).auth" }) {
            guard let own = labels?[label], let current = present.labels?[label],
                RouteProtection.baseName(ofSecret: own) == RouteProtection.baseName(ofSecret: current)
            else { continue }
            specs[0].labels?[label] = current
        }
        return specs[0]
    }
}
