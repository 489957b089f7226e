import Model
import NetworkPolicy
import Platform

extension Stack {
    /// Gives every service the stack's denial. Otherwise those that are created before its service would run without it.
    static func spreadDenial(among services: inout [StackService]) throws(ComposeError) {
        let label = Label.denyStack.name
        guard let value = services.lazy.compactMap({ $0.spec.labels?[label] }).first else { return }
        for index in services.indices {
            if let own = services[index].spec.labels?.updateValue(value, forKey: label), own != value {
                throw ComposeError(
                    "the label \(label) is both \(value.prefix(40)) and \(own.prefix(40)). Set it once",
                    at: services[index].place)
            }
        }
    }

    /// Notices about peers that probably mean a service of this stack, and do not name it.
    static func noticesAboutPeers(among services: [StackService]) -> [Notice] {
        let keys = services.map(\.key)
        return services.flatMap { service in
            let rules = PolicyLabels(service.spec.labels).rules
            return PolicyDirection.allCases.flatMap { rules[$0] ?? [] }.compactMap { rule -> Notice? in
                var meant = keys.contains("\(rule.peer)") ? "service=\(rule.peer)" : nil
                if case .service(let name) = rule.peer {
                    meant = keys.contains(name) ? nil : Suggestion.nearest(to: name, among: keys)
                }
                return meant.map {
                    Notice(
                        "the peer '\(rule.peer)' means no service of this stack. Did you mean '\($0)'?",
                        key: "services.\(service.key)", at: service.place)
                }
            }
        }
    }
}
