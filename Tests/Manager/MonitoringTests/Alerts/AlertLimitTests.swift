import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ControlAPI
@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Monitoring
@testable import Planning

struct AlertLimitTests {
    private func configure(_ cluster: inout WatchedWorld, _ limits: [String: String]) throws {
        var settings = cluster.world.snapshot.alertSettings
        settings.limits = limits
        try cluster.world.commit { try $0.put(settings) }
    }

    /// Reports figures for a node with 4 processors and 8 GiB.
    private func report(_ cluster: inout WatchedWorld, _ nodeID: String, cpu: Int = 0, memory: Int64 = 0, disk: Int = 1)
    {
        let usage = NodeUsage(milliCPUs: cpu * 40, memory: (8 << 30) * memory / 100, diskPercent: disk)
        cluster.usage.apply(UsageReport(isWhole: true, node: usage), from: nodeID)
        _ = cluster.list()
    }

    @Test func everyDefaultIsValidAndEveryNameIsUnique() {
        #expect(AlertLimit.all.filter { $0.scope != .services && !$0.accepts($0.defaultValue) }.map(\.name) == [])
        #expect(Set(AlertLimit.all.map(\.name)).count == AlertLimit.all.count)
    }

    @Test func memoryAndProcessorsMustStayFull() throws {
        var cluster = try WatchedWorld()
        report(&cluster, "node1", cpu: 100, memory: 93)
        report(&cluster, "node2", cpu: 100, memory: 89, disk: 94)
        cluster.world.elapsed += .seconds(599)
        #expect(cluster.list().isEmpty)
        cluster.world.elapsed += .seconds(1)
        #expect(cluster.findings().map(\.alert.reason) == ["node1 uses 93 % of its memory"])
        report(&cluster, "node2", cpu: 50)
        report(&cluster, "node2", cpu: 100)
        cluster.world.elapsed += .seconds(1_200)
        #expect(cluster.list().sorted() == ["warning cpu-full node1", "warning memory-full node1"])
        report(&cluster, "node1", cpu: 10, memory: 87)
        #expect(cluster.list() == ["warning memory-full node1"], "a figure just below the limit ends nothing")
        report(&cluster, "node1", memory: 80)
        #expect(cluster.list().isEmpty)
    }

    @Test func aNewLeaderKeepsAnAlertUntilTheNodeReports() throws {
        var cluster = try WatchedWorld()
        try configure(&cluster, ["memory-full.after": "0"])
        report(&cluster, "node1", memory: 99)
        var journal = AlertJournal()
        journal.entries = cluster.findings().map { .init($0.alert) }
        try cluster.world.commit { try $0.put(journal) }
        try cluster.changeLeader()
        #expect(cluster.list() == ["warning memory-full node1"])
        report(&cluster, "node1", memory: 20)
        #expect(cluster.list().isEmpty)
    }

    @Test func labelsOfNodesOverrideSettings() throws {
        var cluster = try WatchedWorld()
        try configure(&cluster, ["disk-full.used": "80%", "node-down.after": "10m"])
        try cluster.world.change(Node.self, "node2") { $0.spec.labels = ["martlet.alert.disk-full.used": "off"] }
        for node in ["node1", "node2"] { report(&cluster, node, disk: 85) }
        #expect(cluster.list() == ["warning disk-full node1"])
        try cluster.world.change(Node.self, "node3") { $0.spec.labels = ["martlet.alert.node-down.after": "never"] }
        for node in ["node1", "node3"] { try cluster.set(node, .down) }
        #expect(cluster.list().isEmpty)
        cluster.world.elapsed += .seconds(600)
        #expect(cluster.list() == ["critical node-down node1"])
    }

    @Test func labelsOfServicesOverrideSettings() throws {
        var cluster = try WatchedWorld()
        try configure(&cluster, ["service-degraded.after": "2m"])
        for (name, after) in [("a", nil), ("b", "5s"), ("c", "never"), ("d", nil)] {
            try cluster.world.add(name) {
                $0.taskTemplate.placement = Placement(constraints: ["node.labels.x==y"])
                $0.labels = after.map { ["martlet.alert.service-degraded.after": $0] }
            }
        }
        // An earlier version stores any label.
        try cluster.world.change(Service.self, "d") {
            $0.spec.labels = ["martlet.alert.service-degraded.after": "soon"]
        }
        try cluster.run(seconds: 100)
        #expect(cluster.list() == ["critical service-degraded b"])
        try cluster.run(seconds: 30)
        #expect(cluster.findings().map(\.alert.object.name).sorted() == ["a", "b", "d"])
    }

    @Test func aKindThatIsTurnedOffHidesNoOtherAlert() throws {
        var cluster = try WatchedWorld()
        try configure(&cluster, ["quorum-at-risk.after": "never"])
        cluster.members = (1...3).map {
            GroupMember(place: UInt64($0), nodeID: "node\($0)", address: "", isReachable: $0 != 2)
        }
        try cluster.set("node2", .down)
        #expect(cluster.list() == ["critical node-down node2"])
    }

    @Test(arguments: [
        ("route-errors.share", "120%", "must be a percentage"), ("route-errors.share", "nan", "must be a percentage"),
        ("route-down.interval", "10ms", "must be a duration from 1s to 1h"),
        ("route-down.path", "up", "must be a path"),
        ("job-failed.after", "-1s", "or never"), ("log-match.text", "", "must be one line"),
        ("route-error.count", "5", "Did you mean martlet.alert.route-errors.count?"),
        ("memory-full.used", "90%", "Give a node the label"),
        ("log-match.interval", "1s", "clusterctl alert configure"),
    ])
    func aWrongLabelIsRefusedWhereTheServiceIsWritten(name: String, value: String, advice: String) throws {
        var world = try World(seed: 1, nodes: 1)
        let refusal = #expect(throws: Refusal.self) {
            try world.route("web", nil, labels: ["martlet.alert.\(name)": value])
        }
        #expect(refusal?.description.contains(advice) == true)
    }

    @Test(arguments: 1...3 as ClosedRange<UInt64>) func aDamagedValueIsRefusedOrHasAMeaning(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let cluster = AlertLimits(try World(seed: seed, nodes: 1).snapshot)
        var accepted = 0
        for limit in AlertLimit.all {
            for _ in 0..<50 {
                var bytes = Array((limit.defaultValue + "9").utf8)
                bytes[random.below(bytes.count)] = random.pick(Array("-+.e09%dms x\n\0".utf8)) ?? 0
                let value = String(decoding: bytes.dropLast(random.below(2)), as: UTF8.self)
                let limits = cluster.with([Label.alerts.prefix + limit.name: value])
                if limits.given(limit) == value { accepted += 1 }
                switch limit.unit {
                case .duration(let seconds): #expect(seconds.contains(limits.duration(limit).components.seconds))
                case .count(let range): #expect(range.contains(limits.count(limit)))
                case .percentage: #expect((0...1).contains(limits.share(limit) ?? 1))
                case .delay: #expect((0...30 * 86_400).contains(limits.duration(limit).seconds))
                case .path, .text: #expect(!limits.text(limit).contains(byte: "\n"))
                }
            }
        }
        #expect(accepted > 0)
    }
}
