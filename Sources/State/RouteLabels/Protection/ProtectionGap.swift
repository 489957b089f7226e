import Model
import Platform

/// A host and path whose protection is weaker in one kind than it was, or than it should be.
struct ProtectionGap {
    let kind: RouteProtection.Kind
    /// The requests that are concerned.
    let place: WebRoute
    /// Where these requests went before. It differs from `place` if the route has got another host or path.
    let origin: WebRoute
    /// The route with the protection.
    let stricter: ProtectedRoute
    /// The route that gets the requests now.
    let weaker: ProtectedRoute

    /// The kinds in which one route is weaker than another for the requests to a place.
    static func all(of weaker: ProtectedRoute, at place: WebRoute, after stricter: ProtectedRoute, at origin: WebRoute)
        -> [ProtectionGap]
    {
        guard weaker.route.reachesTasks else { return [] }
        let (old, new) = (stricter.protection(at: origin), weaker.protection(at: place))
        // A router that was not served may only have had a mistake.
        guard stricter.route.problem == nil || new.isOpen else { return [] }
        return RouteProtection.Kind.allCases.filter { new.isWeaker(than: old, in: $0) }.map {
            ProtectionGap(kind: $0, place: place, origin: origin, stricter: stricter, weaker: weaker)
        }
    }

    /// Whether the kind is missing altogether.
    var isLoss: Bool { !weaker.protection(at: place).has(kind) }

    /// The sentence for a plan. The dashboard looks for its first words.
    var hazard: String {
        let (old, new) = (stricter.protection(at: origin), weaker.protection(at: place))
        let start = "the route \(place.place)"
        guard !isLoss else {
            let source = stricter.route.place == origin.place ? "" : ", which it had from \(stricter.route.place)"
            return "\(start) loses its \(stricter.option(kind))\(source)"
                + (new.isOpen ? ", and is open to everybody" : "")
        }
        return old.isWeaker(than: new, in: kind)
            ? "\(start) gets another \(weaker.option(kind)), which may admit other visitors"
            : "\(start) gets a wider \(weaker.option(kind)), which admits more visitors"
    }

    /// How a user gives up the stricter protection. It shows no values, which may be hashes of passwords.
    var openingAdvice: String {
        let name = stricter.spec.name ?? ""
        let labels = (stricter.spec.labels ?? [:]).keys.filter { stricter.takes(kind, from: $0) }.sorted()
        guard stricter.label != nil, !labels.isEmpty else {
            return "To change that, change the Traefik labels of \(name) with 'clusterctl service update'"
        }
        let options = labels.map { isLoss ? "--label-rm \($0)" : "--label-add \($0)=VALUE" }.joined(separator: " ")
        return "To \(isLoss ? "remove" : "change") it, run 'clusterctl service update \(name) \(options)'"
    }

    /// The service with the labels of the stricter route. Labels cannot express everything, so the caller checks the result.
    ///
    /// - Parameters:
    ///   - current: the route that serves the place in the service as it is now.
    ///   - base: the service as it was last defined. Labels of Traefik that were edited since then stay.
    func closed(in current: ProtectedRoute, base: ServiceSpec?) -> ServiceSpec {
        var spec = current.spec
        guard var list = current.label else {
            spec.takeMiddlewares(of: stricter.spec, base: base)
            return spec
        }
        if let own = split(from: current, list, in: &spec) { list = own }
        let source = stricter.spec.labels ?? [:]
        guard let label = stricter.label else {
            if kind == .allow {
                spec.labels?["\(list).allow"] = stricter.route.options.allowedRanges?.joined(separator: ",")
            }
            return spec
        }
        // A login needs HTTPS.
        let options = kind.options + (kind == .login && stricter.route.options.audience != nil ? ["tls"] : [])
        for option in options { spec.labels?["\(list).\(option)"] = source["\(label).\(option)"] }
        return spec
    }

    /// Gives the place a route of its own, so that the paths around it stay open.
    ///
    /// - Returns: its label; nil if the place has a route already, or if a new one would forward other requests.
    private func split(from current: ProtectedRoute, _ list: String, in spec: inout ServiceSpec) -> String? {
        guard place.place != current.route.place, place.match == .segments, current.route.options.strippedPrefix == nil,
            var labels = spec.labels
        else { return nil }
        let label =
            stricter.label.flatMap { labels[$0] == nil ? $0 : nil }
            ?? "\(Label.namedRoutes.prefix)protected-\(Digest.hex(Digest.sha256(place.place).prefix(3)))"
        for (name, value) in labels {
            guard let option = name.after(bytes: list + "."), !["redirect-from", "strip-path"].contains(option) else {
                continue
            }
            labels["\(label).\(option)"] = value
        }
        labels[label] = place.place + (current.route.port.map { ":\($0)" } ?? "")
        spec.labels = labels
        return label
    }
}

extension ServiceSpec {
    /// Takes Traefik's middlewares from another service, and their uses by the routers that both have.
    fileprivate mutating func takeMiddlewares(of source: ServiceSpec, base: ServiceSpec?) {
        let own = (Array((labels ?? [:]).keys) + (taskTemplate.containerSpec?.labels ?? [:]).keys).map {
            $0.lowercased()
        }
        func merged(_ part: (ServiceSpec) -> [String: String]?) -> [String: String]? {
            let present = part(self)
            let taken = (part(source) ?? [:]).filter { label, _ in
                let words = label.lowercased().split(byte: ".")
                guard words.count > 4, words[0] == "traefik", base.map({ part($0)?[label] == present?[label] }) ?? true
                else { return false }
                let router = words.prefix(4).joined(separator: ".") + "."
                return words[2] == "middlewares"
                    || words[4] == "middlewares" && own.contains { $0.hasPrefix(bytes: router) }
            }
            return taken.isEmpty ? present : (present ?? [:]).merging(taken) { $1 }
        }
        let (ofService, ofContainers) = (merged(\.labels), merged(\.taskTemplate.containerSpec?.labels))
        labels = ofService
        taskTemplate.containerSpec?.labels = ofContainers
    }
}
