import HTTP
import Model
import Platform
import Store
import Synchronization
import TestSupport
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(5))) struct ChangeStreamTests {
    /// A client of the stream. It keeps the objects as the page does, and can stop reading.
    private final class Reader: ByteStream {
        struct Line: Decodable {
            struct Object: Decodable {
                let id: String
                let state: String?
                let counts: ServiceStatus?
                let manager: ManagerStatus?

                enum CodingKeys: String, CodingKey {
                    case id = "ID"
                    case state = "State"
                    case counts = "ServiceStatus"
                    case manager = "ManagerStatus"
                }
            }

            let kind: String?
            let set: [Object]?
            let removed: [String]?
            let mark: String?
            let stale: [String]?
            let leader: String?

            enum CodingKeys: String, CodingKey {
                case kind = "Kind"
                case set = "Set"
                case removed = "Removed"
                case mark = "Mark"
                case stale = "Stale"
                case leader = "Leader"
            }
        }

        let clock = HandClock()
        let managers = Mutex<[String: ManagerStatus]?>([:])
        let isStuck = Atomic(false)
        /// Nil while the stream is open.
        let endedCleanly = Mutex<Bool?>(nil)
        private let received = Mutex<[Line]>([])

        var lines: [Line] { received.withLock { $0 } }
        var hasEnded: Bool { endedCleanly.withLock { $0 != nil } }

        func objects(_ kind: String) -> [String: Line.Object] {
            lines.filter { $0.kind == kind }.reduce(into: [:]) { objects, line in
                for object in line.set ?? [] { objects[object.id] = object }
                for id in line.removed ?? [] { objects[id] = nil }
            }
        }

        func ids(_ kind: String) -> [String] { objects(kind).keys.sorted() }
        func running(_ service: String) -> UInt64? { objects("service")[service]?.counts?.runningTasks }

        nonisolated(nonsending) func write(_ bytes: [UInt8]) async throws {
            if isStuck.load(ordering: .relaxed) { for await _ in Signal().wakes {} }
            let lines = try bytes.split(separator: 10).map { try HTTPJSON.decode(Line.self, from: Array($0)) }
            received.withLock { $0 += lines }
        }

        func read(upTo limit: Int) -> [UInt8] { [] }
        func shutdownWrite() {}
        func close() {}
    }

    private let cluster: TestCluster

    /// The service `web` of the team `a` with the task `t1`, and `db` of no team with `t2`, on the node `n1`.
    init() async throws {
        cluster = try await TestCluster()
        try await cluster.addNode("n1")
        for (service, task) in [("web", "t1"), ("db", "t2")] {
            try await cluster.addService(service)
            try await cluster.addTask(task, service: service, node: "n1")
        }
        try await give("web", to: "a")
        let policy = AccessPolicy(rules: [.init(kind: .any, access: .read, labels: ["team=a"])])
        try await cluster.write {
            try $0.put(AccessToken(id: "a", createdAt: start, name: "a", hash: "", policy: policy))
        }
    }

    private func give(_ service: String, to team: String) async throws {
        try await cluster.change(Service.self, service) { $0.spec.labels = ["team": team] }
    }

    /// Runs the body once the snapshot is complete.
    private func follow(as token: String? = nil, backlog: Int = 50_000, _ body: (Reader) async throws -> Void)
        async throws
    {
        let reader = Reader()
        var stream = ChangeStream(store: cluster.store, time: reader.clock) { reader.managers.withLock { $0 } }
        stream.limits.backlog = backlog
        var request = HTTPRequest(.get, "/cluster/changes")
        request.headers[AccessToken.callerField] = token
        let response = try stream.response(to: request)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                let result: Void? = try? await response.body.copy(to: HTTPBodyWriter(to: reader))
                reader.endedCleanly.withLock { $0 = result != nil }
            }
            defer { group.cancelAll() }
            try await eventually { reader.lines.contains { $0.mark == "complete" } }
            try await body(reader)
        }
    }

    @Test func snapshotHasTheOverviewBeforeTheTasks() async throws {
        try await follow { reader in
            let order = reader.lines.map { $0.kind ?? $0.mark ?? "leader" }
            #expect(order == ["leader", "node", "service", "overview", "task", "complete"])
            #expect(reader.ids("task") == ["t1", "t2"])
            #expect(reader.running("web") == 1)
        }
    }

    @Test func manyTasksComeInSeveralLines() async throws {
        for number in 0..<ReaderState.objectsInLine { try await cluster.addTask("more\(number)", node: "n1") }
        try await follow { reader in
            #expect(reader.lines.filter { $0.kind == "task" }.map(\.set?.count) == [ReaderState.objectsInLine, 2])
        }
    }

    @Test func changeOfATaskSendsItAndTheCountsOfItsServiceOnly() async throws {
        try await follow { reader in
            let before = reader.lines.count
            try await cluster.change(ClusterTask.self, "t1") { $0.status.state = .failed }
            try await eventually { reader.objects("task")["t1"]?.state == "failed" }
            #expect(reader.running("web") == 0)
            #expect(reader.lines.dropFirst(before).flatMap { $0.set ?? [] }.map(\.id) == ["web", "t1"])
            try await cluster.write { $0.delete(ClusterTask.self, "t1") }
            try await eventually { reader.ids("task") == ["t2"] }
        }
    }

    @Test func nodeThatGoesDownChangesTheCountsOfItsServices() async throws {
        try await follow { reader in
            try await cluster.change(Node.self, "n1") { $0.status.state = .down }
            try await eventually { reader.running("web") == 0 && reader.running("db") == 0 }
        }
    }

    @Test func tokenLearnsNothingOfObjectsWithoutItsLabels() async throws {
        try await follow(as: "a") { reader in
            try await cluster.addSecret("hidden", "x")
            try await cluster.write { $0.delete(ClusterTask.self, "t2") }
            try await cluster.write { $0.delete(Service.self, "db") }
            try await cluster.addTask("t3", node: "n1")
            try await eventually { reader.ids("task") == ["t1", "t3"] }
            let named = reader.lines.flatMap { ($0.set ?? []).map(\.id) + ($0.removed ?? []) + ($0.stale ?? []) }
            #expect(Set(named) == ["web", "t1", "t3"])
        }
    }

    @Test func serviceAndItsTasksComeAndGoWithItsLabels() async throws {
        try await follow(as: "a") { reader in
            try await give("db", to: "a")
            try await give("web", to: "b")
            try await eventually { reader.ids("service") == ["db"] && reader.ids("task") == ["t2"] }
        }
    }

    @Test func otherKindsAreOnlyNamed() async throws {
        try await follow { reader in
            try await cluster.addSecret("password", "x")
            try await eventually { reader.lines.last?.stale == ["secret"] }
        }
    }

    @Test(arguments: [true, false]) func streamEndsWhenItsTokenIsRemovedOrChanged(isRemoved: Bool) async throws {
        try await follow(as: "a") { reader in
            if isRemoved {
                try await cluster.write { $0.delete(AccessToken.self, "a") }
            } else {
                try await cluster.change(AccessToken.self, "a") { $0.policy.rules[0].labels = nil }
            }
            try await eventually { reader.hasEnded }
            #expect(reader.ids("service") == ["web"])
        }
    }

    @Test func stuckReaderIsCutOffWhenItsBacklogIsFull() async throws {
        try await follow(backlog: 3) { reader in
            reader.isStuck.store(true, ordering: .relaxed)
            try await eventually {
                try await cluster.addTask(Identifier.random(), node: "n1")
                return reader.hasEnded
            }
            #expect(reader.endedCleanly.withLock { $0 } == false)
        }
    }

    @Test func newLeaderIsReportedAndAFormerManagerEndsTheStream() async throws {
        try await follow { reader in
            reader.managers.withLock { $0 = ["n1": ManagerStatus(leader: true, reachability: .reachable, address: "")] }
            try await reader.clock.advance(by: .seconds(1)) { reader.lines.last?.leader == "n1" }
            #expect(reader.objects("node")["n1"]?.manager?.leader == true)
            reader.managers.withLock { $0 = nil }
            try await reader.clock.advance(by: .seconds(1)) { reader.hasEnded }
        }
    }

    @Test func idleStreamSendsOnlyHeartbeats() async throws {
        try await follow { reader in
            let before = reader.lines.count
            try await reader.clock.advance(by: .seconds(1)) { reader.lines.count > before }
            #expect(reader.clock.monotonic >= ChangeStream.Limits.heartbeat)
            #expect(reader.lines.dropFirst(before).allSatisfy { $0.leader == "" })
        }
    }

    @Test(arguments: UInt64(1)...10) func readerAgreesWithTheStateAfterRandomChanges(seed: UInt64) async throws {
        var random = Seeded(seed)
        try await follow(as: "a") { reader in
            for _ in 0..<100 {
                let (service, task) = (
                    Bool.random(using: &random) ? "web" : "db", "t\(Int.random(in: 1...9, using: &random))"
                )
                if Int.random(in: 0..<3, using: &random) == 0 {
                    try await give(service, to: Bool.random(using: &random) ? "a" : "b")
                } else if cluster.snapshot.has(ClusterTask.self, task) {
                    try await cluster.write { $0.delete(ClusterTask.self, task) }
                } else {
                    try await cluster.addTask(task, service: service, node: "n1")
                }
            }
            let view = try AccessView(cluster.snapshot, tokenID: "a")
            try await eventually {
                reader.ids("task") == view.all(ClusterTask.self).map(\.id)
                    && reader.ids("service") == view.all(Service.self).map(\.id)
                    && reader.ids("service").allSatisfy {
                        reader.running($0) == UInt64(view.snapshot.tasks(ofService: $0).count)
                    }
            }
        }
    }
}
