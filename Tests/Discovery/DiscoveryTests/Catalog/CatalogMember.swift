import HTTP
import Platform
import Store
import TestSupport
import Testing

@testable import Discovery

/// A cluster of one member with a catalog that follows its store, as on a leader. `host1` is its node.
final class CatalogMember: DiscoveryCluster {
    let lone: LoneMember
    let keeper: CatalogKeeper
    let catalog: CatalogAPI?
    let sessions: SessionKeeper
    private let loop: EventLoop
    private let derivation: CatalogDerivation
    private let following: Task<Void, Never>

    init() async throws {
        let lone = try LoneMember()
        // Nobody who waits for the catalog gives up, however long it takes.
        let loop = try EventLoop(name: "catalog", time: HandClock())
        let keeper = CatalogKeeper(loop: loop)
        let derivation = CatalogDerivation(store: lone.store, keeper: keeper)
        let writer = LeaderCatalogWriter(store: lone.store, proposer: lone, keeper: keeper)
        catalog = CatalogAPI(keeper: keeper, writer: writer, node: "host1")
        sessions = SessionKeeper(store: lone.store, proposer: lone, catalog: keeper, time: lone.time)
        sessions.count()
        (self.lone, self.loop, self.keeper, self.derivation) = (lone, loop, keeper, derivation)
        // Ends after this object, and needs the store until then.
        following = Task { [store = lone.store] in
            await derivation.run()
            withExtendedLifetime(store) {}
        }
        try await lone.put(makeNode("id1", "host1"))
        try await eventually { keeper.current.node(named: "host1") != nil }
    }

    deinit {
        following.cancel()
        loop.stop()
    }

    var store: Store { lone.store }
    var proposer: any Proposer { lone }
    var watches: WatchHub { lone.watches }
    var servers: [ClusterServer] { lone.servers }
    var nodeName: String { "host1" }
    var isLeading: Bool { true }
    var holdsLease: Bool { true }
    var knowsLeader: Bool { true }
    var lastContact: Duration { .zero }

    func confirmLeadership() async throws {}
    func forward(_ request: HTTPRequest) async throws -> HTTPResponse { throw HTTPError(.badGateway, "nobody else") }

    /// Registers a service, its ID being its name, and a check of it whose ID is `NAME-check`.
    func register(_ name: String, _ status: CatalogCheck.Status) async throws {
        let answer = try await ask(
            .put, "/v1/catalog/register",
            #"{"Node":"host1","Address":"10.0.0.1","Service":{"Service":"\#(name)"},"#
                + #""Check":{"CheckID":"\#(name)-check","Status":"\#(status.rawValue)","ServiceID":"\#(name)"}}"#)
        if answer.status != 200 { throw HTTPError(answer.response.status, answer.text) }
    }
}
