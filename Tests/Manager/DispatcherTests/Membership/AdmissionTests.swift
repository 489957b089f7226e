import Channels
import HTTP
import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning

@Suite struct AdmissionTests {
    private static let authority = CertificateAuthority.make(clusterID: "c1")

    private func admission(_ store: Store) -> Admission {
        Admission(store: store, proposer: LocalProposer(store), clock: HandClock(start))
    }

    private func joiner(_ id: String, _ role: NodeRole = .worker) -> Joiner {
        Joiner(
            nodeID: id, role: role, description: TestCluster.description(id), availability: .active,
            address: "192.0.2.7:2377", dataPathAddress: "192.0.2.7")
    }

    private func found(
        _ store: Store, _ request: SwarmInitRequest = SwarmInitRequest(), hostUses subnets: [String] = []
    ) async throws {
        var first = joiner("m1", .manager)
        first.description.hostNetwork = HostNetwork(subnets: subnets.compactMap { IPv4Prefix($0) })
        try await admission(store).found(
            request, clusterID: "c1", authority: Self.authority, dataPathPort: 4789, first: first)
    }

    @Test func aNewClusterHasWhatItNeeds() async throws {
        let store = Store()
        try await found(store)
        let cluster = try #require(store.snapshot.get(Cluster.self, "c1"))
        #expect(cluster.spec.name == "default")
        #expect(cluster.defaultAddressPool == ["10.0.0.0/8"])
        #expect(cluster.subnetSize == 24)
        let tokens = try #require(store.snapshot.get(ClusterSecrets.self, "c1")?.joinTokens)
        #expect(tokens.worker != tokens.manager)
        let digest = Digest.base36(Self.authority.root.digest)
        #expect(digest.utf8.count == 50)
        #expect(JoinToken(tokens.worker)?.clusterDigest == digest && JoinToken(tokens.manager)?.clusterDigest == digest)
        #expect(cluster.spec.caConfig == .init(nodeCertificateExpiry: 90 * 86_400_000_000_000))
        #expect(store.snapshot.named(Network.self, "ingress").first?.ingress == true)
        let node = try #require(store.snapshot.get(Node.self, "m1"))
        #expect(node.spec.role == .manager)
        #expect(node.status.address == "192.0.2.7")
    }

    /// `docker swarm init` may send both.
    @Test func foundersSettingsAreKept() async throws {
        let store = Store()
        var request = SwarmInitRequest()
        request.spec = ClusterSpec(caConfig: .init(forceRotate: 4))
        request.spec?.raft = ConsensusSettings(
            snapshotInterval: 9, keepOldSnapshots: 1, logEntriesForSlowFollowers: 2, electionTick: 3, heartbeatTick: 1)
        try await found(store, request)
        let spec = try #require(store.snapshot.get(Cluster.self, "c1")?.spec)
        #expect(spec.caConfig?.forceRotate == 4 && spec.raft?.snapshotInterval == 9)
    }

    @Test(
        arguments: [
            ([], nil, [], "10.255.0.0/16"),
            // A name server, and a VPN.
            (["10.255.255.53/32", "10.254.0.0/17"], nil, [], "10.253.0.0/16"),
            ([], nil, ["10.255.0.0/16"], "10.254.0.0/16"),
            (["10.0.0.0/8"], nil, ["192.168.0.0/16"], "172.31.0.0/16"),
            (["10.255.0.0/16"], "192.168.64.0/20", [], "192.168.64.0/20"),
        ] as [([String], String?, [String], String)])
    func theIngressNetworkKeepsAwayFromWhatTheHostUses(
        used: [String], wish: String?, pools: [String], subnet: String
    ) async throws {
        let store = Store()
        try await found(store, SwarmInitRequest(defaultAddressPool: pools, ingressSubnet: wish), hostUses: used)
        let config = try #require(store.snapshot.named(Network.self, "ingress").first?.ipam.config?.first)
        #expect(config.subnet == subnet)
        #expect(config.gateway.flatMap { IPv4Address($0) } == IPv4Prefix(subnet)?[offset: 1])
    }

    @Test(
        arguments: [
            (["10.0.0.0/8"], nil, [], "--default-addr-pool"),
            (["192.168.0.0/16"], nil, ["192.168.8.0/21"], "--default-addr-pool"),
            (["192.0.2.7/32"], "192.0.2.0/24", [], "--ingress-subnet"), ([], "10.0.0.1/16", [], "10.0.0.1/16"),
        ] as [([String], String?, [String], String)])
    func aPoolThatTheHostUsesItselfIsRefusedWithTheFlag(
        used: [String], wish: String?, pools: [String], word: String
    ) async throws {
        let store = Store()
        let error = await #expect(throws: HTTPError.self) {
            try await found(store, SwarmInitRequest(defaultAddressPool: pools, ingressSubnet: wish), hostUses: used)
        }
        #expect(error?.status == .badRequest && error?.message.contains(word) == true, "\(String(describing: error))")
        #expect(store.revision == 0)
    }

    @Test func emptyClusterSpecificationGetsDefaults() async throws {
        let store = Store()
        // As `docker swarm init` sends it: the objects are there, and empty.
        var request = SwarmInitRequest()
        request.spec = ClusterSpec(
            orchestration: .init(taskHistoryRetentionLimit: nil), dispatcher: .init(heartbeatPeriod: nil))
        try await found(store, request)
        let spec = try #require(store.snapshot.get(Cluster.self, "c1")).spec
        #expect(spec.orchestration?.taskHistoryRetentionLimit == 5)
        #expect(spec.dispatcher?.heartbeatPeriod == 2_000_000_000)
    }

    @Test(arguments: [["10.0.0.1/8"], ["10.0.0.0/25"], ["nonsense"], ["10.20.0.0/16", ""], ["10.0.0.0/99"]])
    func poolsThatAreNoneAreRefused(pools: [String]) async throws {
        let store = Store()
        await #expect(throws: HTTPError.self) { try await found(store, SwarmInitRequest(defaultAddressPool: pools)) }
        #expect(store.revision == 0)
    }

    @Test(arguments: [1, 15, 30, 33, .max] as [UInt32]) func subnetSizesThatAreNoneAreRefused(size: UInt32) async throws
    {
        let store = Store()
        await #expect(throws: HTTPError.self) { try await found(store, SwarmInitRequest(subnetSize: size)) }
    }

    @Test func aNodeIsTakenInOnce() async throws {
        let store = Store()
        try await found(store)
        try await admission(store).admit(joiner("w1"))
        #expect(store.snapshot.get(Node.self, "w1")?.status.state == .unknown)
        let error = await #expect(throws: HTTPError.self) { try await admission(store).admit(joiner("w1")) }
        #expect(error?.status == .conflict)
    }

    @Test(arguments: ["", "A", "../x", "a b", String(repeating: "a", count: 65), "é"])
    func anIDThatIsNoneIsRefused(id: String) async throws {
        let store = Store()
        try await found(store)
        let error = await #expect(throws: HTTPError.self) { try await admission(store).admit(joiner(id)) }
        #expect(error?.status == .badRequest)
    }
}
