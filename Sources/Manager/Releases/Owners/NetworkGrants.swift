import Access
import Compose
import ControlAPI
import HTTP
import Model
import Planning
import Platform
import Stacks
import Store

/// Lets stacks use networks that their deployers may not read. See `StackSettings.grantedNetworks`.
enum NetworkGrants {
    static func register(in leader: inout LeaderRoutes) {
        let path = "/cluster/stacks/{name}/networks/{id}"
        leader.post(path, .admin(.cluster, .all)) { try await change($0, $1, grants: true) }
        leader.delete(path, .admin(.cluster, .all)) { try await change($0, $1, grants: false) }
    }

    /// - Returns: the names of the stack's services that are attached to the network.
    private static func change(_ api: ClusterAPI, _ request: HTTPRequest, grants: Bool) async throws -> HTTPResponse {
        guard api.proposer.reaches(level: CommandLevel.networkGrants) else {
            throw HTTPError(
                .notImplemented, "not all managers can grant networks yet. Upgrade clusterd on all managers first")
        }
        let (stack, reference) = (try request.capture("name"), try request.capture("id"))
        guard Stack.isName(stack) else { throw Refusal(.invalid, "invalid stack name '\(stack.prefix(80))'") }
        let attached = try await api.update { transaction in
            let view = try AccessView(transaction.snapshot, for: request)
            let network = try view.find(Network.self, reference)
            if grants {
                try view.checkClaim(of: view.snapshot.get(StackSettings.self, stack))
                guard network.canBeGranted(to: stack) else {
                    throw Refusal(
                        .invalid,
                        "the network \(network.networkName) cannot be granted, "
                            + "because it belongs to \(stack) or to the cluster itself"
                    )
                }
            }
            try transaction.changeGrants(
                of: stack, adding: grants ? [network.id] : [], removing: grants ? [] : [network.id])
            return view.snapshot.services(of: stack).filter {
                $0.spec.attachedNetworks.contains { $0.target == network.id }
            }
            .compactMap(\.name).sorted()
        }
        return try .json(attached)
    }
}

extension Network {
    fileprivate func canBeGranted(to stack: String) -> Bool {
        labels[StackLabel.name] != stack && !ingress && isDefault != true && isForProxy != true
    }
}

extension Snapshot {
    /// The names of the networks that are granted to a stack; sorted.
    func grantedNetworkNames(of stack: String) -> [String] {
        (get(StackSettings.self, stack)?.grantedNetworks ?? []).compactMap { get(Network.self, $0)?.networkName }
            .sorted()
    }
}

extension Transaction {
    /// Grants the networks that an administrator's release adds to a stack, and revokes those that it takes out. Call it before the
    /// release is added. Networks that the stack has already are not granted, so that an unrelated edit undoes no revocation.
    ///
    /// - Returns: a sentence for each new grant.
    mutating func grantNetworks(of spec: ReleaseSpec, by view: AccessView) throws -> [String] {
        let stack = spec.stack.name
        guard view.isAdministrator, snapshot.get(StackSettings.self, stack)?.preview == nil else { return [] }
        // A failed release may never have attached its services.
        let inForce = try snapshot.releases(of: stack).inForce.map(snapshot.spec)
        let (former, new) = (Set(inForce?.stack.networks.map(\.name) ?? []), Set(spec.stack.networks.map(\.name)))
        let ids = { [snapshot] (names: Set<String>) in
            names.flatMap { snapshot.named(Network.self, $0) }.filter { $0.canBeGranted(to: stack) }.map(\.id)
        }
        let before = snapshot.grantedNetworkNames(of: stack)
        try changeGrants(of: stack, adding: ids(new.subtracting(former)), removing: ids(former.subtracting(new)))
        return snapshot.grantedNetworkNames(of: stack).filter { !before.contains($0) }.map {
            "The deployers of \(stack) may now use the network \($0). "
                + "'clusterctl stack configure \(stack) --network-rm \($0)' revokes that"
        }
    }

    fileprivate mutating func changeGrants(of stack: String, adding: [String], removing: [String]) throws {
        var record = get(StackSettings.self, stack) ?? StackSettings(of: stack, at: now)
        let former = record.grantedNetworks ?? []
        let ids = Set(former + adding).subtracting(removing).filter { snapshot.has(Network.self, $0) }.sorted()
        guard ids != former else { return }
        record.grantedNetworks = ids.isEmpty ? nil : ids
        try put(record)
    }
}
