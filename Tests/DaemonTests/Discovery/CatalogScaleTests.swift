import Discovery
import Dispatch
import Glibc
import HTTP
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Daemon

/// Many workers that restart together ask a manager for the whole catalog. By hand with the numbers of a large cluster:
/// `CATALOG_SCALE=1 swift test -c release -Xswiftc -enable-testing --filter CatalogScaleTests`.
@Suite(.timeLimit(.minutes(10))) struct CatalogScaleTests {
    private static let isLarge = getenv("CATALOG_SCALE") != nil
    private static let nodes = isLarge ? 5_000 : 50
    private static let instances = 20
    private static let workers = isLarge ? 1_000 : 50

    private static var changes: [CatalogChange] {
        (0..<nodes).flatMap { number -> [CatalogChange] in
            let node = "node\(number)"
            return [.put(.node(CatalogNode(name: node, address: "10.0.\(number / 250).\(number % 250)")))]
                + (0..<instances).flatMap { instance -> [CatalogChange] in
                    let id = "i\(instance)"
                    return [
                        .put(.service(CatalogService(node: node, id: id, name: "service\(number / 5)", port: 80))),
                        .put(.check(CatalogCheck(node: node, id: id, name: "health", status: .passing, serviceID: id))),
                    ]
                }
        }
    }

    private struct Standing: LeaderContact {
        let knowsLeader = true
        let lastContact = Duration.zero
    }

    @Test func queriesAreAnsweredWhileTheCatalogIsEncodedOnceForAllWorkers() async throws {
        let loop = try EventLoop(name: "scale", time: HandClock())
        defer { loop.stop() }
        let keeper = CatalogKeeper(loop: loop)
        keeper.apply(Self.changes, at: 5)
        let encodings = Mutex(0)
        let release = DispatchSemaphore(value: 0)
        let feed = CatalogFeed(
            keeper, loop: loop, revision: { 5 },
            pack: { bytes in
                encodings.withLock { $0 += 1 }
                release.wait()
                release.signal()
                return bytes
            })
        let workers = (0..<Self.workers).map { _ in
            Task { try await feed.respond(to: HTTPRequest(.get, "/catalog")) { nil }.status }
        }
        try await eventually { encodings.withLock { $0 } > 0 }
        let api = CatalogAPI(keeper: keeper, writer: NodeCatalogWriter(), node: "node0")
        #expect(
            await api.respond(to: HTTPRequest(.get, "/v1/health/service/service0"), knowing: Standing()).status == .ok)
        release.signal()
        for worker in workers { #expect(try await worker.value == .ok) }
        #expect(encodings.withLock { $0 } == 1)
    }

    /// Prints the times; only the answers are checked.
    @Test func managerAnswersWhileAllWorkersFetchTheCatalog() async throws {
        let loop = try EventLoop(name: "scale", time: HandClock())
        defer { loop.stop() }
        let keeper = CatalogKeeper(loop: loop)
        keeper.apply(Self.changes, at: 5)
        let feed = CatalogFeed(keeper, loop: loop) { 5 }
        let api = CatalogAPI(keeper: keeper, writer: NodeCatalogWriter(), node: "node0")
        let start = ContinuousClock.now
        let restarts = Task {
            try await withThrowingTaskGroup(of: Int.self) { group in
                for _ in 0..<Self.workers {
                    group.addTask {
                        let answer = try await feed.respond(to: HTTPRequest(.get, "/catalog")) { nil }
                        var count = 0
                        for try await piece in answer.body { count += piece.count }
                        return count
                    }
                }
                return try await group.reduce(into: 0) { $0 += $1 }
            }
        }
        var worst = Duration.zero
        for number in 0..<200 {
            let begin = ContinuousClock.now
            let request = HTTPRequest(.get, "/v1/health/service/service\(number % (Self.nodes / 5))?passing")
            let answer = await api.respond(to: request, knowing: Standing())
            #expect(answer.status == .ok)
            worst = max(worst, ContinuousClock.now - begin)
            try await loop.time.pause(for: .milliseconds(2))
        }
        let bytes = try await restarts.value
        #expect(bytes > Self.workers * Self.nodes * Self.instances * 20)
        print(
            "\(Self.workers) workers got \(bytes >> 20) MiB in \(ContinuousClock.now - start), the slowest of 200 queries took \(worst)"
        )
    }
}
