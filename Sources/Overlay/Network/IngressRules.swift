import Model
import Platform

/// The nftables of the ingress router: published ports lead to tasks on other nodes. Pure.
///
/// The router is a sandbox of the node's own, with a leg on the ingress network and one on the gateway bridge. The host needs
/// no route to the ingress network, and so none of its own can be hidden by one.
struct IngressRules: Sendable, Equatable {
    /// Takes the place of a task's id in names. No task has it: theirs contain no hyphen.
    static let sandboxID = "ingress-router"

    /// This node's own address on the ingress network.
    var address: IPv4Address
    /// Published ports that the host sends here, with their tasks' addresses on the ingress network. Ordered by transport and
    /// port.
    var ports: [HostRules.Port]
    /// See `LostAddresses`.
    var lost: [IPv4Address] = []

    var filterTable: FilterTable {
        var table = FilterTable(name: SandboxRules.table, chains: [])
        table.maps = [
            .init(
                name: "published", key: .transportAndPort,
                elements: ports.map {
                    .init(transport: $0.transport.number, port: $0.port, .goto("port-\($0.name)"))
                })
        ]
        table.chains = ports.map { port in
            .init(
                "port-\(port.name)", [.init(.publish(port.transport.number, at: port.backends, port: port.targetPort))])
        }
        table.translateDestinations(
            at: .prerouting, [.init(.input(Sandbox.gatewayInterface) + .transportAndPort(in: "published"))])
        let source = FilterTable.Rule(
            .output(not: Sandbox.gatewayInterface) + .translateSource(to: address),
            comment: "answers find the way back over the ingress network")
        let unpublished = FilterTable.Rule(
            .isNewConnection + .isNotDestinationTranslated + [.verdict(.drop)],
            comment: "only published ports are forwarded")
        // A packet that meets the former rules and these half and half is led nowhere. Refused, its connection would be lost.
        let missed = FilterTable.Rule(
            .input(Sandbox.gatewayInterface) + .isNewConnection + [.verdict(.drop)],
            comment: "came while the rules were replaced, and is sent again")
        let refusals = lost.map { FilterTable.Rule(.destination($0) + [.verdict(.goto(SandboxRules.refusal.name))]) }
        if !refusals.isEmpty { table.chains.append(SandboxRules.refusal) }
        table.chains += [
            .init("postrouting", .nat, .postrouting, priority: FilterTable.Priority.sourceTranslation, [source]),
            .init("forward", .filter, .forward, priority: FilterTable.Priority.filter, [unpublished] + refusals),
            .init("input", .filter, .input, priority: FilterTable.Priority.filter, [missed]),
        ]
        return table
    }

    /// The same with the ports of `former` that it lacks: the host may still lead connections to them.
    func keeping(_ former: IngressRules?) -> IngressRules {
        let names = Set(ports.map(\.name))
        var kept = self
        kept.ports += (former?.ports ?? []).filter { !names.contains($0.name) }
        return kept
    }
}
