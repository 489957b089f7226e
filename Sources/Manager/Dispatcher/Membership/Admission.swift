package import Channels
import HTTP
package import Model
import Overlay
import Planning
package import Platform
package import Store

/// Makes the cluster's first objects, and takes nodes in.
package struct Admission: Sendable {
    package let store: Store
    package let proposer: any Proposer
    package let clock: any TimeSource

    package init(store: Store, proposer: any Proposer, clock: any TimeSource) {
        (self.store, self.proposer, self.clock) = (store, proposer, clock)
    }

    enum Limits {
        static let nodes = 10_000
    }

    /// Writes the first objects of a new cluster: itself, its secrets, the ingress network and its first manager.
    package func found(
        _ request: SwarmInitRequest, clusterID: String, authority: CertificateAuthority, dataPathPort: UInt16,
        first: Joiner
    ) async throws {
        let used = first.description.hostNetwork?.subnets ?? []
        let pool = try Self.pool(request, avoiding: used)
        let ingress = try Self.ingressSubnet(request, avoiding: used)
        let digest = Digest.base36(authority.root.digest)
        let tokens = JoinTokens(
            worker: JoinToken(clusterDigest: digest, secret: Identifier.random()).description,
            manager: JoinToken(clusterDigest: digest, secret: Identifier.random()).description)
        var spec = request.spec ?? ClusterSpec()
        spec.taskDefaults = nil
        spec.name = spec.name ?? "default"
        // `docker swarm init` sends the objects, and leaves out what its user did not set.
        if spec.orchestration?.taskHistoryRetentionLimit == nil {
            spec.orchestration = .init(taskHistoryRetentionLimit: Defaults.taskHistory)
        }
        if (spec.dispatcher?.heartbeatPeriod ?? 0) == 0 {
            spec.dispatcher = .init(heartbeatPeriod: DispatchLimits.heartbeatPeriod.inNanoseconds)
        }
        // What signs is in the secrets, and shown to nobody.
        spec.caConfig = try CertificatePolicy.checked(
            .init(
                nodeCertificateExpiry: spec.caConfig?.nodeCertificateExpiry, forceRotate: spec.caConfig?.forceRotate))
        if request.autoLockManagers == true { spec.encryptionConfig = .init(autoLockManagers: true) }
        let clusterSpec = spec
        try await store.update(through: proposer, at: clock.wall) { transaction in
            let now = transaction.now
            var cluster = Cluster(
                id: clusterID, createdAt: now, spec: clusterSpec, dataPathPort: UInt32(dataPathPort),
                defaultAddressPool: pool.ranges, subnetSize: pool.subnetSize)
            cluster.hasDefaultNetwork = true
            cluster.keepsClientAddresses = true
            try transaction.put(cluster)
            var secrets = ClusterSecrets(
                id: clusterID, createdAt: now, joinTokens: tokens,
                rootCertificate: String(decoding: authority.root.pem, as: UTF8.self),
                rootKey: String(decoding: authority.key.pem, as: UTF8.self))
            try Autolock.apply(clusterSpec, isRotating: false, offered: request.unlockKey, to: &secrets)
            try transaction.put(secrets)
            try transaction.put(
                Network(
                    id: Identifier.random(), createdAt: now, name: Network.ingressName,
                    ipam: IPAMConfiguration(config: [
                        .init(subnet: "\(ingress)", gateway: "\(ingress.first.advanced(by: 1))")
                    ]),
                    ingress: true))
            try transaction.put(Self.node(first, at: now))
            try transaction.put(Rebalance(createdAt: now, isAutomatic: true))
        }
    }

    /// Takes a node in. The same id twice is a programmer's error of the joiner: refused.
    package func admit(_ joiner: Joiner) async throws {
        guard !joiner.nodeID.isEmpty, joiner.nodeID.utf8.count <= 64,
            joiner.nodeID.utf8.allSatisfy({ $0.isDigit || $0.isLowercaseLetter })
        else {
            throw HTTPError(
                .badRequest, "'\(joiner.nodeID)' is not a valid node ID. It must have 1 to 64 letters and digits")
        }
        try await store.update(through: proposer, at: clock.wall) { transaction in
            guard transaction.get(Node.self, joiner.nodeID) == nil,
                transaction.get(RemovedNode.self, joiner.nodeID) == nil
            else {
                throw HTTPError(.conflict, "the node ID \(joiner.nodeID) is already in use or was used before")
            }
            guard transaction.snapshot.count(Node.self) < Limits.nodes else {
                throw HTTPError(.serviceUnavailable, "the cluster has the maximum of \(Limits.nodes) nodes")
            }
            try transaction.put(Self.node(joiner, at: transaction.now))
        }
    }

    /// Puts the node in the place of all managers that there are.
    package func takeOver(by joiner: Joiner) async throws {
        try await store.update(through: proposer, at: clock.wall) { transaction in
            for node in transaction.snapshot.all(Node.self)
            where node.spec.role == .manager || node.currentRole == .manager {
                try CertificatePolicy.remove(node.id, in: &transaction)
            }
            try transaction.put(Self.node(joiner, at: transaction.now))
        }
    }

    package func forget(nodes: [String]) async throws {
        try await store.update(through: proposer, at: clock.wall) { transaction in
            for node in nodes { try CertificatePolicy.remove(node, in: &transaction) }
        }
    }

    private static func node(_ joiner: Joiner, at now: Timestamp) -> Node {
        var status = NodeStatus(state: .unknown, address: host(of: joiner.address, joiner.description))
        status.note(.joined)
        return Node(
            id: joiner.nodeID, createdAt: now, spec: NodeSpec(role: joiner.role, availability: joiner.availability),
            description: joiner.description,
            status: status,
            dataPathAddress: joiner.dataPathAddress, certificate: joiner.certificate, clusterAddress: joiner.address)
    }

    /// The address that users know a node by. One inside the tunnels between sites would mean nothing to them.
    static func host(of address: String, _ description: NodeDescription) -> String {
        let host = address.lastIndex(byte: ":").map { String(address[..<$0]) } ?? address
        guard IPv4Address(host).map(SiteAddress.contains) == true, let end = description.siteEnd else { return host }
        return end.localAddress?.description ?? end.hosts.first?.description ?? host
    }

    private static func pool(_ request: SwarmInitRequest, avoiding used: [IPv4Prefix]) throws -> AddressPool {
        var pool = AddressPool.standard
        if let ranges = request.defaultAddressPool, !ranges.isEmpty { pool.ranges = ranges }
        if let size = request.subnetSize, size != 0 { pool.subnetSize = size }
        try pool.check(hosts: used, advice: "Choose another range for the cluster's networks with --default-addr-pool")
        return pool
    }

    /// The one asked for, or the first that neither the host nor a small pool of the request has.
    private static func ingressSubnet(_ request: SwarmInitRequest, avoiding used: [IPv4Prefix]) throws -> IPv4Prefix {
        if let text = request.ingressSubnet, !text.isEmpty {
            guard let subnet = IPv4Prefix(text), subnet.address == subnet.first, (8...26).contains(subnet.length) else {
                throw HTTPError(
                    .badRequest,
                    "invalid ingress subnet \(text): it must be an IPv4 network with a prefix length of 8 to 26")
            }
            if let own = used.first(where: { $0.overlaps(subnet) }) {
                throw HTTPError(
                    .badRequest,
                    "the ingress subnet \(subnet) overlaps \(own), which this host uses itself. Choose another one with "
                        + "--ingress-subnet")
            }
            return subnet
        }
        let pools = (request.defaultAddressPool ?? []).compactMap { IPv4Prefix($0) }
        guard let subnet = SubnetPool.ingressSubnet(beside: pools, avoiding: used) else {
            throw HTTPError(
                .badRequest,
                "this host uses all of 10.0.0.0/8 and 172.16.0.0/12 itself. Choose a subnet for published ports with "
                    + "--ingress-subnet")
        }
        return subnet
    }
}
