import Access
import HTTP
import Model
import Planning
import Platform
import Store

/// `/cluster/network/client-address`: whether published ports keep the addresses of their clients on every node.
struct ClientAddressRoutes: Sendable {
    private static let namedNodes = 5

    let api: ClusterAPI

    static func register(in leader: inout LeaderRoutes) {
        leader.get("/cluster/network/client-address", .read(.service, .byLabels)) {
            try .json(Self(api: $0).shown(to: $1))
        }
        leader.post("/cluster/network/client-address", .admin(.cluster, .all)) { api, request in
            try await Self(api: api).turn(on: request.decode(ClientAddressSetting.self).isOn)
            return try .json(Self(api: api).shown(to: request))
        }
    }

    private func shown(to request: HTTPRequest) throws -> ClientAddressSetting {
        let view = try api.view(for: request)
        var setting = Self.setting(in: view.snapshot)
        // A team may not be allowed to list nodes.
        if !view.isWhole { setting.olderNodes = nil }
        return setting
    }

    static func setting(in snapshot: Snapshot) -> ClientAddressSetting {
        let isOn = snapshot.all(Cluster.self).first?.keepsClientAddresses == true
        let names = isOn ? olderNodes(in: snapshot) : []
        return ClientAddressSetting(isOn: isOn, olderNodes: names.isEmpty ? nil : names)
    }

    private static func olderNodes(in snapshot: Snapshot) -> [String] {
        snapshot.all(Node.self) {
            !$0.status.hasLeft && $0.status.reason != .joined
                && !$0.reaches(dispatchLevel: DispatchLevel.clientAddresses)
        }.map(\.description.hostname).sorted()
    }

    private func turn(on isOn: Bool) async throws {
        if isOn, await api.operations.commandLevel() < CommandLevel.clientAddresses {
            throw HTTPError(
                .serviceUnavailable,
                "not all managers can keep the addresses of clients yet. Upgrade clusterd on all managers first")
        }
        try await api.update { transaction in
            if isOn { try Self.checkNodes(of: transaction.snapshot) }
            guard var cluster = transaction.snapshot.all(Cluster.self).first else { return }
            cluster.keepsClientAddresses = isOn ? true : nil
            try transaction.put(cluster)
        }
    }

    /// - Throws: `HTTPError` that names the nodes of earlier versions, through which a public client would still look private.
    static func checkNodes(of snapshot: Snapshot) throws {
        let names = olderNodes(in: snapshot)
        guard !names.isEmpty else { return }
        let more = names.count > namedNodes ? " and \(names.count - namedNodes) more" : ""
        throw HTTPError(
            .conflict,
            "not all nodes can keep the addresses of clients yet. Upgrade clusterd on "
                + "\(names.prefix(namedNodes).joined(separator: ", "))\(more) first, or remove nodes that are gone")
    }
}
