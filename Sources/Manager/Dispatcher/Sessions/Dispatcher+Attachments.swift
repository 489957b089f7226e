import Model
import Overlay
import Planning
import Platform
import Store

/// Containers that no service has, on networks that are `attachable`.
extension Dispatcher {
    private enum AttachmentLimits {
        static let networks = 32
        static let aliases = 128
    }

    /// Writes down the place that a node asks for. The planners give it addresses, and the node hears of it as of any task.
    func attach(_ request: AttachmentRequest, from session: AgentSession) async throws {
        do {
            try await store.update(through: proposer, at: clock.wall) { transaction in
                guard transaction.get(ClusterTask.self, request.taskID) == nil else { return }
                try transaction.put(try Self.task(request, nodeID: session.nodeID, transaction))
            }
        } catch {
            log.info("a container does not join its networks", ["node": session.nodeID, "reason": "\(error)"])
            try await session.connection.send(.attachmentRefused(taskID: request.taskID, reason: "\(error)"))
        }
    }

    private static func task(
        _ request: AttachmentRequest, nodeID: String, _ transaction: Transaction
    ) throws -> ClusterTask {
        let wanted = request.spec.networks ?? []
        guard request.spec.attachment != nil, !wanted.isEmpty, wanted.count <= AttachmentLimits.networks,
            wanted.allSatisfy({ ($0.aliases ?? []).count <= AttachmentLimits.aliases })
        else { throw Refusal(.invalid, "malformed request for a container's networks") }
        var networks: [NetworkAttachmentConfig] = []
        var addresses: [String: String] = [:]
        for config in wanted {
            let network = try transaction.snapshot.find(Network.self, config.target, kind: "network")
            guard network.attachable else {
                throw Refusal(
                    .forbidden,
                    "Could not attach to network \(network.networkName): rpc error: code = PermissionDenied desc = "
                        + "network \(network.networkName) not manually attachable")
            }
            let abilities = transaction.snapshot.get(Node.self, nodeID)?.abilities ?? []
            if !abilities.contains(.bridgeFiltering),
                PolicyScope(limiting: transaction.snapshot)?.contains(network: network.id) == true
            {
                throw Refusal(
                    .unsupported, "the network \(network.networkName) has policies, which this node cannot enforce")
            }
            if network.enableIPv6, !abilities.contains(.ipv6) {
                throw Refusal(
                    .unsupported,
                    "Could not attach to network \(network.networkName): it has IPv6, which this node cannot give to containers. "
                        + "Its kernel has IPv6 disabled")
            }
            if !networks.contains(where: { $0.target == network.id }) {
                networks.append(NetworkAttachmentConfig(target: network.id, aliases: config.aliases))
                if let attachment = request.spec.attachment, let address = attachment.addresses?[config.target] {
                    try check(address, on: network, for: attachment.containerID, transaction)
                    addresses[network.id] = address
                }
            }
        }
        var spec = TaskSpec(containerSpec: request.spec.containerSpec, networks: networks)
        spec.attachment = request.spec.attachment
        spec.attachment?.addresses = addresses.isEmpty ? nil : addresses
        return ClusterTask(
            id: request.taskID, createdAt: transaction.now, spec: spec, serviceID: ClusterTask.noService,
            serviceName: request.containerName, slot: nil, nodeID: nodeID)
    }

    /// Says at once why a container cannot have an address. The allocator decides. A container that starts again may take its own,
    /// whose release is still on its way.
    private static func check(
        _ text: String, on network: Network, for containerID: String, _ transaction: Transaction
    ) throws {
        guard let address = IPv4Address(text), var allocator = network.addressAllocator else {
            throw Refusal(.invalid, "invalid IPv4 address: \(text.prefix(60))")
        }
        do { try allocator.reserve(address) } catch { throw Refusal(.invalid, error.message) }
        let services = transaction.snapshot.all(Service.self).flatMap { $0.endpoint.virtualIPs ?? [] }
            .filter { $0.networkID == network.id }.compactMap { IPv4Prefix($0.address)?.address }
        let tasks = transaction.snapshot.all(ClusterTask.self)
            .filter { !$0.status.state.isTerminal && $0.spec.attachment?.containerID != containerID }
            .flatMap { $0.networksAttachments ?? [] }.filter { $0.network.id == network.id }
            .flatMap { $0.prefixes.map(\.address) }
        guard !services.contains(address), !tasks.contains(address) else {
            throw Refusal(.forbidden, "Address already in use: \(address) on network \(network.networkName)")
        }
    }
}
