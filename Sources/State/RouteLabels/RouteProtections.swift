package import Model
import Platform

/// The protections that the routes of some services have: `login`, `forward-auth`, `auth` and `allow`.
///
/// A protection goes only when somebody removes it by name, or from the file that had it.
package struct RouteProtections {
    /// The routes of one label, such as `martlet.route`.
    private struct List {
        let service: String?
        let label: String
        let places: Set<String>
        let labels: [String: String]

        /// The values of these options.
        func values(of options: [String]) -> [String?] { options.map { labels["\(label).\($0)"] } }

        /// Whether it has this protection. The first two options turn one on, and the others are its details.
        func has(_ kind: [String]) -> Bool {
            values(of: kind).prefix(2).contains { $0 != nil && $0?.lowercased() != "false" }
        }
    }

    /// The options of each kind of protection. A route cannot have both `login` and `forward-auth`, so these two are one kind.
    private static let kinds = [
        ["login", "forward-auth", "login-exempt", "forward-auth-headers"], ["auth"], ["allow"],
    ]
    /// Stands for the middlewares of other services, which are not looked up.
    private static let unknown = "middleware"

    private let specs: [ServiceSpec]
    private let lists: [List]
    private let settings: ProxySettings

    /// - Parameter readsTraefikLabels: whether the proxy serves the routers of Traefik's labels.
    package init(of specs: [ServiceSpec], readsTraefikLabels: Bool = true) {
        self.specs = specs.filter(RouteSet.mayBeIn)
        lists = self.specs.flatMap(Self.lists)
        var settings = ProxySettings()
        settings.readsTraefikLabels = readsTraefikLabels
        self.settings = settings
    }

    /// Gives the routes of a spec these protections.
    ///
    /// - Parameter defined: the protections that the files had so far. The spec's own count where they differ from these, because
    ///   somebody has edited the files. Nil for a rollback, which edits nothing.
    package func keep(in spec: inout ServiceSpec, defined: RouteProtections?) {
        for list in Self.lists(of: spec) {
            guard let present = match(list) else { continue }
            for kind in Self.kinds where present.has(kind) {
                let former = defined.map { $0.match(list)?.values(of: kind) ?? kind.map { _ in nil } }
                guard former == nil || former == list.values(of: kind) else { continue }
                for (option, value) in zip(kind, present.values(of: kind)) {
                    spec.labels?["\(list.label).\(option)"] = value
                }
                // A login needs HTTPS.
                if present.values(of: kind)[0] != nil, kind[0] == "login" {
                    spec.labels?["\(list.label).tls"] = present.labels["\(present.label).tls"]
                }
            }
        }
        // Routers and middlewares refer to each other, so Traefik's labels are kept as a whole.
        guard TraefikLabels.areIn(spec), let running = specs.first(where: { $0.name == spec.name }),
            !losses(in: spec).isEmpty,
            defined.map({ $0.specs.first { $0.name == spec.name }?.traefikLabels == spec.traefikLabels }) ?? true
        else { return }
        spec.traefikLabels = running.traefikLabels
    }

    /// A sentence for each route of the spec that has less protection than here, and for each port that it opens beside one.
    package func hazards(in spec: ServiceSpec) -> [String] {
        let ports = newOpenPorts(of: spec).map { port, route in
            let number = port.publishedPort.flatMap { $0 == 0 ? nil : "port \($0)" } ?? "a published port"
            return
                "\(number) reaches \(spec.name ?? "") without the \(route.protections[0]) of its route \(route.place)"
        }
        return losses(in: spec) + ports
    }

    /// Takes the ports from a spec that it would open beside a protected route.
    package func closeNewPorts(of spec: inout ServiceSpec) {
        let ports = newOpenPorts(of: spec).map(\.port)
        spec.endpointSpec?.ports?.removeAll(where: ports.contains)
    }

    private func losses(in spec: ServiceSpec) -> [String] {
        guard RouteSet.mayBeIn(spec) else { return [] }
        let present = specs.flatMap { other in
            RouteSet(of: other, settings).routes.map { (service: other.name, route: $0) }
        }
        let routes = RouteSet(of: spec, settings).routes
        var seen: Set<String> = []
        return routes.filter(\.reachesTasks).compactMap { route in
            let same = present.filter { $0.route.id == route.id }
            // Otherwise the route may have got another host or scheme.
            let moved = present.filter { old in
                old.service == spec.name && old.route.path == route.path && !routes.contains { $0.id == old.route.id }
            }
            let former = (same.isEmpty ? moved : same).flatMap {
                $0.route.problem == nil ? $0.route.protections : [Self.unknown]
            }
            let kept = route.protections.flatMap { option in Self.kinds.first { $0.contains(option) } ?? [] }
            guard let lost = former.first(where: { $0 == Self.unknown ? kept.isEmpty : !kept.contains($0) }),
                seen.insert(route.place).inserted
            else { return nil }
            return "the route \(route.place) loses its \(lost)" + (kept.isEmpty ? ", and is open to everybody" : "")
        }
    }

    private func newOpenPorts(of spec: ServiceSpec) -> [(port: PortConfig, route: WebRoute)] {
        let former = specs.first { $0.name == spec.name }.map(openPorts) ?? []
        return openPorts(of: spec).filter { new in
            !former.contains { $0.port.targetPort == new.port.targetPort && $0.route.place == new.route.place }
        }
    }

    /// The published ports that lead to the port of a protected route.
    private func openPorts(of spec: ServiceSpec) -> [(port: PortConfig, route: WebRoute)] {
        guard let ports = spec.endpointSpec?.ports, RouteSet.mayBeIn(spec) else { return [] }
        let (routes, addresses) = (RouteSet(of: spec, settings).routes, PortAddresses(of: spec))
        return ports.filter { $0.transport ?? .tcp == .tcp && !addresses.isLocal($0) }.compactMap { port in
            routes.first { !$0.protections.isEmpty && $0.port.map(UInt32.init) ?? port.targetPort == port.targetPort }
                .map { (port, $0) }
        }
    }

    /// The list that serves one of the same places, or else the same label of the same service.
    private func match(_ list: List) -> List? {
        let sharing = lists.filter { !$0.places.isDisjoint(with: list.places) }
        return sharing.first { Self.kinds.contains(where: $0.has) } ?? sharing.first
            ?? lists.first { $0.service == list.service && $0.label == list.label }
    }

    private static func lists(of spec: ServiceSpec) -> [List] {
        let labels = spec.labels ?? [:]
        return RouteLabels.lists(in: labels).map { label in
            let places = RouteValue.list(labels[label] ?? "").compactMap { try? RouteLabels.route($0).place }
            return List(service: spec.name, label: label, places: Set(places), labels: labels)
        }
    }
}

extension ServiceSpec {
    /// This earlier version of a service, with the protections of the present one.
    ///
    /// - Parameter isAutomatic: whether no user has asked for the rollback. It then opens no port beside a protected route.
    package func keepingProtections(of present: ServiceSpec, isAutomatic: Bool) -> ServiceSpec {
        var spec = self
        let protections = RouteProtections(of: [present])
        protections.keep(in: &spec, defined: nil)
        if isAutomatic { protections.closeNewPorts(of: &spec) }
        return spec
    }

    /// The labels `traefik.*` of the service, and those of its containers.
    fileprivate var traefikLabels: [[String: String]] {
        get {
            [labels, taskTemplate.containerSpec?.labels].map {
                ($0 ?? [:]).filter { $0.key.hasPrefix(bytes: "traefik.") }
            }
        }
        set {
            func replace(in labels: inout [String: String]?, by new: [String: String]) {
                let result = (labels ?? [:]).filter { !$0.key.hasPrefix(bytes: "traefik.") }.merging(new) { $1 }
                if result != labels ?? [:] { labels = result }
            }
            var container = taskTemplate.containerSpec?.labels
            replace(in: &labels, by: newValue[0])
            replace(in: &container, by: newValue[1])
            taskTemplate.containerSpec?.labels = container
        }
    }
}
