import APIClient
import HTTP
import Model
import Platform
import RouteLabels

/// Routes, ports and networks that a service loses because a new `deploy` leaves out their options.
enum LostConnections {
    /// Says what will be removed. It asks at a terminal, and a script needs `--yes`.
    ///
    /// - Throws: `Failure` if the user does not agree, or if nobody can be asked.
    static func confirm(_ service: Service, _ spec: ServiceSpec, _ session: Session) async throws {
        var networks: [String: String] = [:]
        if !service.spec.attachedNetworks.isEmpty, spec.attachedNetworks.isEmpty {
            networks = try await session.engine.networkNames()
        }
        let lost = list(service.spec, spec, networks: networks)
        guard !lost.isEmpty else { return }
        let name = service.name ?? service.id
        session.console.warn("This removes from \(name), because the command omits them:")
        for line in lost { session.console.warn("  " + Terminal.harmless(line)) }
        guard session.input.isTerminal, try await session.agrees(to: "Continue?") else {
            throw Failure(
                "\(name) was not changed",
                hint: "Add the options, or --yes to remove these. 'clusterctl service update' changes single settings.")
        }
    }

    /// - Parameter networks: names by ID.
    static func list(_ old: ServiceSpec, _ new: ServiceSpec, networks: [String: String]) -> [String] {
        var lines: [String] = []
        if !RouteLabels.areIn(new.labels) {
            lines += RouteSet(of: old, ProxySettings()).routes.map { "route \($0.id)" }
        }
        if new.endpointSpec?.ports?.isEmpty != false {
            lines += (old.endpointSpec?.ports ?? []).map { "port \($0.text)" }
        }
        if new.attachedNetworks.isEmpty {
            lines += old.attachedNetworks.map { "network \(networks[$0.target] ?? $0.target)" }
        }
        return lines
    }
}
