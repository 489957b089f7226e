import APIClient
import Compose
import Model
import Platform
import Stacks

/// The services outside of a stack that use its networks, as far as the caller may see them.
struct StackDependents {
    let stack: String
    /// The networks that they use, which cannot be removed.
    let networks: [Network]
    private let services: [String]
    /// The stacks that `app connect` has connected to it; sorted.
    private let clients: [String]

    init(of stack: String, in state: StackState) {
        let others = state.services.map(\.spec).filter { $0.stack != stack }
        let uses = { (spec: ServiceSpec, network: Network) in
            spec.attachedNetworks.contains { $0.target == network.id }
        }
        let own = state.networks.filter { $0.labels[Stack.nameLabel] == stack }
        let users = others.filter { spec in own.contains { uses(spec, $0) } }
        let connected = others.filter { $0.connectedVariables.contains { $0.provider == stack } }
        self.stack = stack
        networks = own.filter { network in users.contains { uses($0, network) } }
        services = users.compactMap(\.name).sorted()
        // An isolated copy of a client, as in a drill, has the variables without the network.
        clients = Set(connected.compactMap(\.stack)).intersection(users.compactMap(\.stack)).sorted()
    }

    /// What the removal of the stack does to them; nil if there are none.
    var hazard: String? {
        guard !services.isEmpty else { return nil }
        return "the services of \(stack) become unavailable to \(services.joined(separator: ", ")), and the shared "
            + "network stays: \(networks.map(\.networkName).joined(separator: ", "))"
    }

    /// - Throws: `Failure` if a stack is connected. No option overrides that, because it would lose its database.
    func requireNoClients() throws {
        guard let first = clients.first else { return }
        throw Failure(
            "cannot remove \(stack): \(clients.joined(separator: ", ")) \(clients.count == 1 ? "is" : "are") connected to it",
            hint: "Run 'clusterctl app switch \(stack) OTHER' or 'clusterctl app disconnect \(stack) \(first)' first.")
    }
}
