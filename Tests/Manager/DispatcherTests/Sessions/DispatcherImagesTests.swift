import Model
import Platform
import Store
import Synchronization
import TestSupport
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport

/// The copies of images that a running dispatcher asks for.
@Suite(.timeLimit(.minutes(15))) struct DispatcherImagesTests: RunningDispatcherTests {
    private static let pushed = ServiceImage(digest: "d", name: "app", isPushed: true)

    private static var held: HeldImage {
        var image = HeldImage(digest: "d", id: "d", names: [], size: 1, storedAt: start)
        image.manifests = []
        return image
    }

    private typealias Agent = (link: TestLink, session: Session)

    private func join(_ dispatcher: Dispatcher, _ nodeID: String, with images: [HeldImage]) async throws -> Agent {
        let link = connect(dispatcher, nodeID)
        link.register(nodeID, abilities: [.imageSharing])
        let session = try #require(await link.session())
        link.say(.images(ImageReport(isWhole: true, images: images)))
        await link.beat(session)
        return (link, session)
    }

    /// Moves the clock until these agents, which stay alive, have been sent their lists.
    private func awaitLists(for agents: [Agent], _ cluster: TestCluster, _ dispatcher: Dispatcher) async throws {
        try await cluster.time.advance(by: .milliseconds(500)) {
            for agent in agents { await agent.link.beat(agent.session) }
            return await dispatcher.keptImages.count == agents.count
        }
    }

    @Test func copiesArePlannedAsSoonAsASilentNodeIsDown() async throws {
        try await withDispatcher { cluster, dispatcher in
            let agent = try await join(dispatcher, "n1", with: [])
            try await awaitLists(for: [agent], cluster, dispatcher)
            #expect(cluster.store.snapshot.get(Node.self, "n2")?.status.state == .down)
        }
    }

    @Test func aLookupWaitsForASilentWorkerButNotForAFailedManager() async throws {
        try await withDispatcher { cluster, dispatcher in
            let agent = try await join(dispatcher, "n1", with: [])
            cluster.members.set(["n2": ManagerStatus(reachability: .unreachable, address: "192.0.2.2:2377")])
            // The clock stands still, so a wait would not end.
            await dispatcher.awaitImageReports()

            cluster.members.set([String: ManagerStatus]())
            let begin = cluster.time.monotonic
            let end = Mutex<Duration?>(nil)
            async let lookup: Void = {
                await dispatcher.awaitImageReports()
                end.withLock { $0 = cluster.time.monotonic }
            }()
            try await cluster.time.advance(by: .milliseconds(500)) {
                await agent.link.beat(agent.session)
                return end.withLock { $0 != nil }
            }
            await lookup
            #expect(try #require(end.withLock { $0 }) - begin >= .seconds(2))
        }
    }

    @Test func aPushWaitsForItsSecondCopy() async throws {
        try await withDispatcher { cluster, dispatcher in
            let first = try await join(dispatcher, "n1", with: [Self.held])
            let second = try await join(dispatcher, "n2", with: [])
            try await awaitLists(for: [first, second], cluster, dispatcher)
            #expect(try await !dispatcher.awaitCopies(of: Self.pushed, within: .zero))
            async let copying = dispatcher.awaitCopies(of: Self.pushed, within: .seconds(20))
            let request = await second.link.hear { if case .serviceImages(let list) = $0 { list.first } else { nil } }
            #expect(request == Self.pushed)
            second.link.say(.images(ImageReport(isWhole: false, images: [Self.held])))
            let isCopied = try await copying
            #expect(isCopied)
        }
    }

    @Test func aPushDoesNotWaitForANodeThatCannotKeepIt() async throws {
        try await withDispatcher { _, dispatcher in
            _ = try await join(dispatcher, "n1", with: [Self.held])
            let second = connect(dispatcher, "n2")
            second.register("n2")
            _ = await second.assignments()
            #expect(try await dispatcher.awaitCopies(of: Self.pushed, within: .zero))
        }
    }
}
