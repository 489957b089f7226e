import Backups
import HTTP
import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Compose
@testable import ControlAPI
@testable import DataPlanning
@testable import ManagerTestSupport
@testable import Planning
@testable import Releases
@testable import Stacks

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct PreviewDataTests {
    private static let file = """
        services:
          db: {image: web, volumes: ["tables:/tables", "log:/log"]}
          web: {image: web, volumes: ["renamed:/pages", "cache:/cache", "other:/other"], labels: {martlet.route: a.test}}
        volumes: {tables: {}, log: {}, renamed: {}, cache: {}, other: {name: blog_data, external: true}}
        """

    private func preview(_ text: String = file, allow: String? = "192.0.2.0/24") throws -> Stack {
        let sources = ProjectSources(folder: "/work", variable: { _ in nil }, read: { _, _ in Array(text.utf8) })
        var stack = try Stack("pr", of: try Project(.init(files: ["compose.yaml"]), from: sources), from: sources)
        var options = StackSettings.PreviewOptions()
        options.allow = allow
        try stack.isolate(on: "pr.test", ProxySettings(), options, hasData: true)
        return stack
    }

    /// The stack `shop` with two volumes of its database on node1, and pages and a cache on node2. Another stack has a volume too.
    private func cluster(snapshots: [String] = []) throws -> DrilledCluster {
        var cluster = try DrilledCluster()
        let mount = { (name: String) in DrilledCluster.volume("shop_\(name)", at: "/\(name)") }
        let on = { (node: String) in
            { (spec: inout ServiceSpec) in
                spec.taskTemplate.placement = Placement(constraints: ["node.id==\(node)"])
            }
        }
        try cluster.deploy("shop_db", [mount("tables"), mount("log")], change: on("node1"))
        try cluster.deploy(
            "shop_web", [mount("pages"), mount("cache")], labels: [Label.backupExclude.name: "/cache"],
            change: on("node2"))
        try cluster.deploy("blog_web", [DrilledCluster.volume("blog_data")])
        for (index, volume) in (cluster.disks["node1"] ?? []).enumerated() where snapshots.contains(volume.name) {
            cluster.disks["node1"]?[index].lineage = "0123456789abcde\(index)"
        }
        var settings = StackSettings(of: "pr", at: cluster.world.now)
        settings.preview = .init(parent: "shop", branch: "x", expiresAt: .zero)
        settings.preview?.hasData = true
        try cluster.world.commit { try $0.put(settings) }
        try cluster.step()
        return cluster
    }

    private func plan(_ cluster: DrilledCluster) throws -> PreviewCopyPlan {
        try PreviewCopyPlan(
            of: try preview(), from: "shop",
            OperationRules(view: AccessView(whole: cluster.snapshot), now: cluster.world.now))
    }

    private func steps(_ plan: PreviewCopyPlan) -> [String] {
        plan.steps.map { step in
            switch step {
            case .clone(let request, let nodeID):
                "clone \(request.clones.map(\.name).joined(separator: " ")) on \(nodeID)"
            case .restore(let operation):
                "restore \(operation.volumes.map(\.name).joined(separator: " ")) on \(operation.targetID)"
            case .wait: "wait"
            }
        }
    }

    private func refusal(_ body: () throws -> some Any) -> String {
        do { _ = try body() } catch { return "\(error)" }
        return "accepted"
    }

    @Test(arguments: [(["shop_tables", "shop_log"], "clone"), (["shop_tables"], "restore"), ([], "restore")])
    func volumesOfOneTaskAreClonedOnlyIfAllHaveSnapshots(snapshots: [String], way: String) throws {
        var cluster = try cluster(snapshots: snapshots)
        try cluster.backUp()
        let plan = try plan(cluster)
        #expect(steps(plan) == ["\(way) pr_tables pr_log on node1", "restore pr_renamed on node2"])
        #expect(
            plan.warnings == [
                "pr_cache starts without the data of the volume shop_cache on node2: it is excluded from backups"
            ])
    }

    @Test func volumeThatADumpFillsGetsNoWarning() throws {
        var cluster = try cluster()
        try cluster.backUp()
        try cluster.world.change(Service.self, try #require(cluster.snapshot.named(Service.self, "shop_web").first).id)
        {
            $0.spec.labels?[Label.backupLoad.name] = "load"
        }
        let plan = try plan(cluster)
        #expect(plan.lines.contains("pr_web loads its dump"))
        #expect(plan.warnings.isEmpty)
    }

    @Test(arguments: [
        (["shop_tables", "shop_log"], "clone pr_tables pr_log on node1"), ([], "only a part of its data"),
    ])
    func volumeOfAnInterruptedAttemptIsNotJoinedWithALaterOne(snapshots: [String], expected: String) throws {
        var cluster = try cluster(snapshots: snapshots)
        try cluster.backUp()
        cluster.disks["node1"]?.append(NodeVolume(name: "pr_tables"))
        try cluster.step()
        var first = ""
        do { first = steps(try plan(cluster))[0] } catch { first = "\(error)" }
        #expect(first.contains(expected))
    }

    @Test func volumeOutsideOfThePreviewIsNeverFilled() throws {
        var stack = try preview()
        stack.services[0].spec.taskTemplate.containerSpec?.mounts?[0].source = "blog_data"
        let sites = PreviewVolumes(of: stack, from: "shop", try cluster().snapshot).sites
        #expect(sites.first?.copies.map(\.volume.name) == ["pr_log"])
    }

    @Test func backupStandsInForSnapshotsOnANodeThatIsDown() throws {
        var cluster = try cluster(snapshots: ["shop_tables", "shop_log"])
        try cluster.backUp()
        try cluster.power("node1", isOn: false)
        #expect(steps(try plan(cluster)).first == "restore pr_tables pr_log on node2")
    }

    @Test func volumeWithoutSnapshotOrBackupFailsTheRelease() throws {
        var cluster = try cluster()
        try cluster.backUp(without: "shop_log")
        #expect(refusal { try plan(cluster) }.contains("shop_log on node1, and no backup has it yet"))
    }

    @Test(arguments: 1...4 as ClosedRange<UInt64>) func copyEndsCompleteDespiteFailedRestoresAndLostLeaders(
        seed: UInt64
    ) throws {
        var cluster = try cluster()
        try cluster.backUp()
        cluster.world.random = SeededRandom(seed: seed)
        cluster.failures = 30
        for _ in 0..<2_000 {
            let plan = try plan(cluster)
            if plan.steps.isEmpty { break }
            for case .restore(let operation) in plan.steps where cluster.world.random.chance(70) {
                try cluster.world.commit { try $0.put(operation) }
            }
            try cluster.step(writes: cluster.world.random.chance(10) ? 0 : nil)
        }
        let backup = try #require(cluster.snapshot.backups.last).id
        let copies = cluster.snapshot.all(ClusterVolume.self) {
            $0.volume.name.hasPrefix("pr_") && $0.volume.setAside == nil
        }
        #expect(
            copies.compactMap { cluster.contents[$0.id] }.sorted() == [
                "\(backup) node1/shop_log", "\(backup) node1/shop_tables", "\(backup) node2/shop_pages",
            ])
    }

    @Test func removalOfAPreviewEndsItsRestores() throws {
        var cluster = try cluster()
        try cluster.backUp()
        for case .restore(let operation) in try plan(cluster).steps {
            try cluster.world.commit { try $0.put(operation) }
        }
        try cluster.world.commit { _ = try $0.forget(stack: "pr", keepsPreview: true) }
        #expect(cluster.snapshot.operations.map(\.phase) == [.failed, .failed])
    }

    @Test func previewWhoseRemovalHasLeftAVolumeIsNotRevived() throws {
        var cluster = try cluster()
        let settings = try #require(cluster.snapshot.get(StackSettings.self, "pr"))
        #expect(refusal { try cluster.snapshot.refuseLeftData(of: settings) } == "accepted")
        cluster.disks["node1"]?.append(NodeVolume(name: "pr_tables", labels: [StackLabel.name: "pr"]))
        try cluster.step()
        #expect(refusal { try cluster.snapshot.refuseLeftData(of: settings) }.contains("the volume pr_tables on node1"))
    }

    @Test func tokenNeedsWriteOfEachVolumeOfTheStack() throws {
        var cluster = try cluster()
        let check = { (kinds: [AccessPolicy.Kind]) in
            let policy = AccessPolicy(
                rules: kinds.map { .init(kind: $0, access: .write, labels: ["\(StackLabel.name)=shop"]) })
            try cluster.world.commit {
                try $0.put(AccessToken(id: "ci", createdAt: .zero, name: "ci", hash: "ci", policy: policy))
            }
            try AccessView(cluster.snapshot, tokenID: "ci").checkRight(toDataOf: "shop")
        }
        #expect(refusal { try check([.service]) }.contains("token ci lacks write permission on a volume"))
        #expect(refusal { try check([.service, .volume]) } == "accepted")
    }

    @Test func serviceOfAPreviewWithDataIsRefusedUnlessItIsIsolated() throws {
        var cluster = try cluster()
        let stack = try preview()
        let network = try NetworkRequest(stack.networks[0]).network(
            id: "own", at: .zero, in: AccessView(whole: cluster.snapshot))
        try cluster.world.commit { try $0.put(network) }
        let check = { (change: (inout ServiceSpec) -> Void) in
            var spec = stack.services[1].spec
            spec.taskTemplate.networks = [.init(target: "own")]
            change(&spec)
            return refusal { try PreviewRules.check(spec, cluster.snapshot) }
        }
        let cases: [(expected: String, change: (inout ServiceSpec) -> Void)] = [
            ("accepted", { _ in }),
            ("open to everybody", { $0.labels?["martlet.route.allow"] = nil }),
            ("open to everybody", { $0.labels?["martlet.route.allow"] = "10.0.0.0/8,::/0" }),
            ("a schedule", { $0.labels?["martlet.schedule"] = "* * * * *" }),
            ("other networks", { $0.taskTemplate.networks = nil }),
            ("other networks", { $0.taskTemplate.networks?.append(.init(target: "app")) }),
            ("a name server", { $0.taskTemplate.containerSpec?.dnsConfig = nil }),
            ("added capabilities", { $0.taskTemplate.containerSpec?.capabilityAdd = ["SYS_ADMIN"] }),
        ]
        for (expected, change) in cases { #expect(check(change).contains(expected)) }
    }

    @Test func onlyAPreviewWithDataGetsTheSharedVariables() {
        var settings = StackSettings(of: "shop", at: .zero)
        settings.variables = ["DB": .init("real", isSecret: true), "MAIL": .init("real", isSecret: true)]
        settings.previewVariables = ["DB": .init("test", isSecret: true)]
        settings.previewOptions = .init()
        settings.previewOptions?.shared = ["DB"]
        var preview = StackSettings.Preview(parent: "shop", branch: "x", expiresAt: .zero)
        #expect(settings.variables(of: preview).mapValues(\.value) == ["DB": "test"])
        preview.hasData = true
        #expect(settings.variables(of: preview).mapValues(\.value) == ["DB": "real"])
    }
}
