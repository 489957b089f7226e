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

extension AccessView {
    /// A sentence for each network that a release of the caller grants if it succeeds.
    func notesOnGrants(of spec: ReleaseSpec) -> [String] {
        let (stack, granted) = (spec.stack.name, snapshot.grantedNetworkNames(of: spec.stack.name))
        return grants(of: spec).added.map(\.networkName).filter { !granted.contains($0) }.sorted().map {
            "The deployers of \(stack) may use the network \($0) once this release has succeeded. "
                + "'clusterctl stack configure \(stack) --network-rm \($0)' revokes that"
        }
    }

    /// The networks that an administrator's release adds to the definition in force, and those that it takes out. Networks that the
    /// stack has already are not granted, so that an unrelated edit undoes no revocation.
    fileprivate func grants(of spec: ReleaseSpec) -> (added: [Network], removed: [Network]) {
        let stack = spec.stack.name
        guard isAdministrator, snapshot.get(StackSettings.self, stack)?.preview == nil else { return ([], []) }
        let inForce = snapshot.releases(of: stack).inForce.flatMap { try? snapshot.spec(of: $0) }
        let (former, new) = (Set(inForce?.stack.networks.map(\.name) ?? []), Set(spec.stack.networks.map(\.name)))
        let networks = { (names: Set<String>) in
            names.flatMap { snapshot.named(Network.self, $0) }.filter { $0.canBeGranted(to: stack) }
        }
        return (networks(new.subtracting(former)), networks(former.subtracting(new)))
    }
}

extension Transaction {
    /// Grants and revokes the networks of a release that has succeeded. Call it before the release comes into force.
    mutating func grantNetworks(of release: StackRelease) throws {
        guard let view = try? AccessView(snapshot, tokenID: release.tokenID) else { return }
        let (added, removed) = view.grants(of: try snapshot.spec(of: release))
        try changeGrants(of: release.stack, adding: added.map(\.id), removing: removed.map(\.id))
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
