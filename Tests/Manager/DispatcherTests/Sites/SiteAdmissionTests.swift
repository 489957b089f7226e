import HTTP
import Model
import Platform
import Store
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport

@Suite struct SiteAdmissionTests {
    private static func end(of id: String) -> SiteEnd {
        SiteEnd(tunnel: TunnelEnd(publicKey: id, port: 4787), network: nil)
    }

    private func cluster(hasTunnels: Bool = true) async throws -> TestCluster {
        let cluster = try await TestCluster()
        try await cluster.addNode("first", address: "10.0.0.1")
        try await cluster.change(Node.self, "first") {
            $0.clusterAddress = "10.0.0.1:2377"
            $0.description.siteEnd = hasTunnels ? Self.end(of: "first") : nil
        }
        return cluster
    }

    private func joiner(_ id: String, at address: String, hasKey: Bool = true) -> Joiner {
        var description = TestCluster.node(id, address: address, state: .ready).description
        description.siteEnd = hasKey ? Self.end(of: id) : nil
        return Joiner(
            nodeID: id, role: .worker, description: description, availability: .active, address: "\(address):2377",
            dataPathAddress: address)
    }

    private func admission(to cluster: TestCluster) -> SiteAdmission {
        var cache = SiteAdmission.Cache()
        return SiteAdmission(cluster.snapshot, cache: &cache)
    }

    @discardableResult
    private func admit(_ given: Joiner, beside neighbour: String?, to cluster: TestCluster) async throws -> Node {
        var joiner = given
        _ = try admission(to: cluster).place(&joiner, beside: neighbour)
        let placed = joiner
        try await cluster.addNode(placed.nodeID, address: placed.dataPathAddress)
        try await cluster.change(Node.self, placed.nodeID) {
            ($0.description, $0.clusterAddress) = (placed.description, placed.address)
        }
        return try #require(cluster.snapshot.get(Node.self, placed.nodeID))
    }

    @Test func aNeighbourNeedsNoTunnelsAndEachOtherNetworkIsASite() async throws {
        let cluster = try await cluster()
        let near = try await admit(joiner("near", at: "10.0.0.2"), beside: "first", to: cluster)
        #expect(near.site == nil && near.dataPathAddress == "10.0.0.2")
        let map = SitePlan(cluster.snapshot).map
        #expect(map.members.isEmpty && map.otherSenders == [])
        let far = try await admit(joiner("far", at: "10.0.0.2"), beside: nil, to: cluster)
        #expect(far.site == "far" && far.clusterAddress == "\(SiteAddress(of: "far").node):2377")
        #expect(try await admit(joiner("next", at: "10.0.0.3"), beside: "far", to: cluster).site == "far")
        #expect(SitePlan(cluster.snapshot).map.members.map(\.nodeID) == ["far", "first", "near", "next"])
        #expect(throws: HTTPError.self) {
            var old = joiner("old", at: "10.0.0.4", hasKey: false)
            _ = try admission(to: cluster).place(&old, beside: "first")
        }
    }

    @Test func cachedAdmissionFollowsLaterAndEarlierStates() async throws {
        let cluster = try await cluster()
        var cache = SiteAdmission.Cache()
        func members(_ snapshot: Snapshot) -> [String]? {
            SiteAdmission(snapshot, cache: &cache).sites?.members.map(\.nodeID)
        }
        let alone = cluster.snapshot
        #expect(members(alone) == nil)
        try await admit(joiner("far", at: "198.51.100.2"), beside: nil, to: cluster)
        #expect(members(cluster.snapshot) == ["far", "first"])
        try await admit(joiner("near", at: "10.0.0.2"), beside: "first", to: cluster)
        #expect(members(cluster.snapshot) == ["far", "first", "near"])
        #expect(members(alone) == nil)
    }

    @Test func aClusterWhoseNodeHasNoTunnelsKeepsPlainPaths() async throws {
        let cluster = try await cluster(hasTunnels: false)
        var (far, ipv6) = (joiner("far", at: "192.0.2.2"), joiner("ipv6", at: "0.0.0.0"))
        let admission = admission(to: cluster)
        #expect(try admission.place(&far, beside: nil)?.contains("not encrypted") == true)
        #expect(far.dataPathAddress == "192.0.2.2")
        #expect(throws: HTTPError.self) { try admission.place(&ipv6, beside: nil) }
        #expect(SitePlan(cluster.snapshot).map.members.isEmpty)
    }

    @Test func anAddressPassesToAnotherNodeOnlyOnceItsFormerNodeIsDown() async throws {
        let cluster = try await cluster()
        try await admit(joiner("far", at: "10.0.0.2"), beside: nil, to: cluster)
        try await admit(joiner("second", at: "10.0.0.1"), beside: "first", to: cluster)
        #expect(SitePlan(cluster.snapshot).map.members.map(\.nodeID) == ["far", "first"])
        try await cluster.change(Node.self, "first") { $0.status.state = .down }
        #expect(SitePlan(cluster.snapshot).map.members.map(\.nodeID) == ["far", "second"])
    }

    @Test func aNodeCannotAnnounceTheTunnelAddressOfAnother() async throws {
        let cluster = try await cluster()
        for id in ["far", "other"] { try await admit(joiner(id, at: "10.0.0.2"), beside: nil, to: cluster) }
        try await cluster.change(Node.self, "other") { $0.dataPathAddress = "\(SiteAddress(of: "far").node)" }
        #expect(SitePlan(cluster.snapshot).map.members.map(\.nodeID) == ["far", "first"])
    }

    @Test func onlyASecondSiteOrATunnelAddressMakesAJoinReadTheNodes() async throws {
        let cluster = try await cluster()
        try await admit(joiner("near", at: "10.0.0.2"), beside: "first", to: cluster)
        #expect(!cluster.snapshot.mayNeedTunnels)
        try await cluster.change(Node.self, "near") { $0.spec.labels = [Label.site.name: "east"] }
        #expect(admission(to: cluster).sites?.members.count == 2)
        try await cluster.change(Node.self, "first") { $0.spec.labels = [Label.site.name: "east"] }
        #expect(!cluster.snapshot.mayNeedTunnels)
        try await admit(joiner("far", at: "198.51.100.2"), beside: nil, to: cluster)
        try await cluster.write { for id in ["first", "near"] { $0.delete(Node.self, id) } }
        #expect(admission(to: cluster).sites?.members.count == 1)
    }

    @Test func admittedNodeWithoutTunnelsLeavesTheFilterOfSendersOn() async throws {
        let cluster = try await cluster()
        let before = SitePlan(cluster.snapshot)
        try await Admission(store: cluster.store, proposer: cluster.proposer, clock: cluster.time)
            .admit(joiner("new", at: "10.0.0.2", hasKey: false))
        let after = SitePlan(cluster.snapshot, after: before)
        #expect(after.map.otherSenders == [] && after.edition == before.edition)
    }
}
