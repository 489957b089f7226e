import Compose
import ControlAPI
import Model
import Planning
import Platform
import Stacks
import Store

/// The leader's loop that gives a team the networks, secrets and configs which releases of its stack have created without its label.
///
/// A new release labels them itself (`Stack.share`), but not those that exist already. The team could neither see nor create these.
struct TeamLabels: Sendable {
    let api: ClusterAPI

    /// Runs until the term ends.
    func run() async {
        let loop = ControlLoop(
            to: "give teams the objects of their stacks", on: api.clock,
            rest: .times(20, within: .milliseconds(100)...(.seconds(5))))
        await loop.run(watching: [StackSettings.self, StackRelease.self], in: api.store) {
            try await round()
            return nil
        }
    }

    func round() async throws {
        let snapshot = api.snapshot
        for record in snapshot.all(StackSettings.self, where: { !$0.teamLabels.isEmpty })
        where !Changes(of: record.id, in: snapshot).isEmpty {
            try await api.update { transaction in
                let changes = Changes(of: record.id, in: transaction.snapshot)
                for network in changes.networks { try transaction.put(network) }
                for secret in changes.secrets { try transaction.put(secret) }
                for config in changes.configs { try transaction.put(config) }
            }
        }
    }

    /// The objects of one stack that lack a label, with that label.
    private struct Changes {
        var networks: [Network] = []
        var secrets: [Secret] = []
        var configs: [Config] = []

        var isEmpty: Bool { networks.isEmpty && secrets.isEmpty && configs.isEmpty }

        init(of stack: String, in snapshot: Snapshot) {
            let services = snapshot.services(of: stack).filter { !$0.spec.isOneTimeCommand }
            let labels = (snapshot.get(StackSettings.self, stack)?.teamLabels ?? [:]).filter { label in
                !services.isEmpty && services.allSatisfy { $0.spec.labels?[label.key] == label.value }
            }
            let lacksLabel = { (own: [String: String]?) in
                own?[StackLabel.name] == stack && labels.keys.contains { own?[$0] == nil }
            }
            networks = snapshot.all(Network.self) { lacksLabel($0.labels) }
            secrets = snapshot.all(Secret.self) { lacksLabel($0.spec.labels) }
            configs = snapshot.all(Config.self) { lacksLabel($0.spec.labels) }
            guard !isEmpty else { return }
            // The stack's label is not enough: a team can take the name of a removed stack that has left objects.
            let released = snapshot.releases(of: stack).compactMap { try? snapshot.spec(of: $0).stack }
            let networkNames = Set(released.flatMap(\.networks).filter { !$0.isExternal }.map(\.name))
            // A stored release has no data, so all its files look external. Only those that it has generated have labels.
            let fileKeys = Set(
                released.flatMap(\.files).filter { $0.spec.labels?[StackLabel.name] == stack }.map(\.key))
            networks.removeAll { !networkNames.contains($0.networkName) }
            secrets.removeAll { !fileKeys.contains("secret \($0.spec.name)") }
            configs.removeAll { !fileKeys.contains("config \($0.spec.name)") }
            for index in networks.indices { networks[index].labels.merge(labels) { own, _ in own } }
            for index in secrets.indices { secrets[index].spec.labels?.merge(labels) { own, _ in own } }
            for index in configs.indices { configs[index].spec.labels?.merge(labels) { own, _ in own } }
        }
    }
}

extension StackSettings {
    /// The labels that give the stack to a team. Deployers need none but the stack's own.
    fileprivate var teamLabels: [String: String] {
        (owner?.team?.labels ?? [:]).merging(labels) { $1 }.filter { $0.key != StackLabel.name }
    }
}
