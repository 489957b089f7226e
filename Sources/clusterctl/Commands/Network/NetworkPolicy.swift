import APIClient
import HTTP
import Model
import Platform

/// Shows or changes the cluster's own network policy.
enum NetworkPolicy: Command {
    static let syntax = Syntax(
        path: ["network", "policy"], summary: "Show or change the network policy of the whole cluster",
        options: [
            .value(
                "deny", "DIRECTION",
                "Deny the connections of services that no label allows: incoming, outgoing, all or none. record only records them"
            ),
            .repeated("block", "CIDR", "Add addresses that no container may reach"),
            .repeated("unblock", "CIDR", "Remove addresses from the blocked list"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let path = ["cluster", "network", "policy"]
        let denial = try arguments.choice("deny", of: PolicySettings.Denial.allCases.map(\.rawValue))
        let (added, removed) = (try ranges("block", arguments), try ranges("unblock", arguments))
        var present = try await session.engine.fetch(Fetched<PolicySettings>.self, path)
        var settings = present.value
        if let unknown = removed.first(where: { !settings.blocked.contains($0) }) {
            throw Failure("\(unknown) is not among the blocked ranges", hint: "'clusterctl network policy' lists them.")
        }
        settings.denial = denial.flatMap(PolicySettings.Denial.init(rawValue:)) ?? settings.denial
        settings.blocked.removeAll(where: removed.contains)
        for range in added where !settings.blocked.contains(range) { settings.blocked.append(range) }
        if settings != present.value {
            try await session.engine.call(.post, path, json: settings)
            present = try await session.engine.fetch(Fetched<PolicySettings>.self, path)
        }
        guard case .table = session.format else { return try session.show([present.raw]) }
        let blocked = present.value.blocked.map(\.description)
        session.console.line("Deny:     \(present.value.denial.rawValue)")
        session.console.line("Blocked:  \(blocked.isEmpty ? "none" : blocked.joined(separator: ", "))")
    }

    private static func ranges(_ option: String, _ arguments: Arguments) throws -> [AddressRange] {
        try arguments.values(option).map { text in
            guard let range = AddressRange(text) else {
                throw arguments.invalid(option, text, "an address or a subnet, such as 192.0.2.0/24")
            }
            return range
        }
    }
}
