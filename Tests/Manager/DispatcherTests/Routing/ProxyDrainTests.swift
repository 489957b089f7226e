import Model
import Store
import TestSupport
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport

@Suite(.timeLimit(.minutes(10))) struct ProxyDrainTests: RunningDispatcherTests {
    private var drain = ProxyDrain()

    /// A task with a grace period of 10 s has left the table of revision 5.
    private mutating func wait(at seconds: Int, followed: UInt64, isBusy: Bool) -> Duration? {
        drain.update(
            ["t1": .seconds(10)], revision: UInt64(5 + seconds), at: .seconds(seconds), isFollowed: { $0 <= followed },
            isBusy: { _ in isBusy })
    }

    @Test mutating func taskIsHeldUntilAllProxiesFollowAndItsRequestsHaveEnded() {
        #expect(wait(at: 0, followed: 4, isBusy: false) == ProxyDrain.patience)
        #expect(wait(at: 1, followed: 5, isBusy: true) == .seconds(10))
        #expect(drain.held == ["t1"])
        #expect(wait(at: 2, followed: 5, isBusy: false) == nil)
        #expect(drain.held.isEmpty)
    }

    @Test mutating func silentProxyAndEndlessRequestHoldATaskOnlyWithinLimits() {
        #expect(wait(at: 0, followed: 4, isBusy: true) == .seconds(20))
        #expect(wait(at: 20, followed: 4, isBusy: true) == .seconds(10))
        #expect(wait(at: 30, followed: 4, isBusy: true) == nil)
        #expect(wait(at: 31, followed: 4, isBusy: true) == nil)
    }

    @Test func tableGoesOnlyToNodesThatAnnounceAProxy() async throws {
        try await withDispatcher { cluster, dispatcher in
            try await cluster.change(Service.self, "web") { $0.spec.labels = ["martlet.route": "a.test:80"] }
            let (proxy, plain) = (connect(dispatcher, "n1"), connect(dispatcher, "n2"))
            plain.register("n2", address: "192.0.2.2")
            let session = try #require(await plain.session())
            proxy.register("n1", abilities: [.haproxy])
            var table = ProxyTable()
            table.apply(try #require(await proxy.hear { if case .proxy(let changes) = $0 { changes } else { nil } }))
            #expect(Array(table.routes.keys) == ["a.test"])
            plain.say(.heartbeat(sessionID: session.id))
            let gotTable = await plain.hear { message -> Bool? in
                if case .proxy = message { true } else if case .heartbeat = message { false } else { nil }
            }
            #expect(gotTable == false)
        }
    }
}
