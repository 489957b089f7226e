import HTTP
import Model
import Platform
import TestSupport
import Testing

@testable import Discovery
@testable import Store

@Suite(.timeLimit(.minutes(15))) struct LeaderCatalogWriterTests {
    /// A leader's store with a catalog that follows it.
    private func withWriter(_ body: (LoneMember, CatalogKeeper, LeaderCatalogWriter) async throws -> Void) async throws
    {
        let member = try LoneMember()
        let loop = try EventLoop(name: "writer", time: HandClock())
        defer { loop.stop() }
        try await member.put(makeNode("id1", "host1"))
        let keeper = CatalogKeeper(loop: loop)
        let derivation = CatalogDerivation(store: member.store, keeper: keeper)
        // Where something below throws, it goes on for a moment, and needs the store.
        let running = Task { [store = member.store] in
            await derivation.run()
            withExtendedLifetime(store) {}
        }
        defer { running.cancel() }
        try await eventually { keeper.current.node(named: "host1") != nil }
        try await body(member, keeper, LeaderCatalogWriter(store: member.store, proposer: member, keeper: keeper))
        running.cancel()
        await running.value
    }

    @Test func writtenServiceCanBeReadAtOnce() async throws {
        try await withWriter { member, keeper, writer in
            let service = CatalogService(node: "host1", id: "w", name: "web", port: 80)
            try await writer.write([.put(.service(service))])
            #expect(keeper.current.instances(of: "web").map(\.service) == [service])
            let proposed = member.commands.count
            try await writer.write([.put(.service(service)), .removeService(node: "host1", id: "other")])
            #expect(member.commands.count == proposed, "nothing is replicated where nothing changes")
        }
    }

    /// scenarios.md, Catalog, 8.
    @Test func aMembersNameIsItsOwn() async throws {
        try await withWriter { member, keeper, writer in
            try await writer.write([.put(.node(CatalogNode(name: "host1", address: "192.0.2.9")))])
            #expect(keeper.current.node(named: "host1")?.address == "10.0.0.1", "the cluster knows better")
            let error = await #expect(throws: HTTPError.self) {
                try await writer.write([.put(.node(CatalogNode(id: "x", name: "host1", address: "192.0.2.9")))])
            }
            #expect(error?.message.contains("10.0.0.1") == true && error?.message.contains("192.0.2.9") == true)
        }
    }

    @Test func tooLargeOrUnreachableEntryIsRefused() async throws {
        try await withWriter { member, _, writer in
            let before = member.commands.count
            func refused(_ change: CatalogChange, _ words: String) async {
                let error = await #expect(throws: HTTPError.self) { try await writer.write([change]) }
                #expect(
                    error?.status == .badRequest && error?.message.contains(words) == true, "\(error?.message ?? "")")
            }
            func service(_ change: (inout CatalogService) -> Void) -> CatalogChange {
                var service = CatalogService(node: "host1", id: "w", name: "web")
                change(&service)
                return .put(.service(service))
            }
            await refused(service { $0.node = "host9" }, "Register the node")
            await refused(service { $0.name = "" }, "service name is missing")
            await refused(service { $0.id = String(repeating: "x", count: 3_000) }, "longer than 2048")
            await refused(service { $0.name = "a\nb" }, "control characters")
            await refused(service { $0.port = 70_000 }, "0 to 65535")
            await refused(service { $0.tags = Array(repeating: "t", count: 200) }, "200 tags")
            await refused(service { $0.meta = ["k": String(repeating: "v", count: 600)] }, "metadata")
            let check = CatalogCheck(node: "host1", id: "c", name: "c", status: .passing, serviceID: "none")
            await refused(.put(.check(check)), "not registered")
            #expect(member.commands.count == before)
        }
    }

    @Test func aLongOutputIsCut() {
        #expect(CatalogLimits.shortened("short") == "short")
        let long = "x" + String(repeating: "\u{e9}", count: 4_000)
        let cut = CatalogLimits.shortened(long)
        #expect(cut.utf8.count == 4_095 && long.utf8.starts(with: cut.utf8))
    }

    @Test func manyChangesAreSeveralCommands() async throws {
        try await withWriter { member, keeper, writer in
            let before = member.commands.count
            let services = (0..<2_500).map { CatalogService(node: "host1", id: "s\($0)", name: "web") }
            try await writer.write(services.map { .put(.service($0)) })
            #expect(member.commands.count == before + 3 && keeper.current.instances(of: "web").count == 2_500)
        }
    }

    @Test func entriesOfARemovedNodeAreRemoved() async throws {
        try await withWriter { member, keeper, writer in
            try await writer.write([
                .put(.node(CatalogNode(name: "ext", address: "192.0.2.1"))),
                .put(.service(CatalogService(node: "ext", id: "w", name: "web"))),
                .put(.service(CatalogService(node: "host1", id: "w", name: "web"))),
            ])
            try await member.store.update(through: member, at: .init(seconds: 9)) { $0.delete(Node.self, "id1") }
            try await keeper.reach(revision: member.store.revision)
            #expect(keeper.current.instances(of: "web").map(\.service.node) == ["ext"])
            try await writer.clean()
            #expect(member.store.snapshot.part(CatalogState.self).nodeKeys.map(\.text) == ["ext"])
        }
    }
}
