import Model
import Platform
import Store
import Testing

@testable import ControlAPI
@testable import DataPlanning
@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning

struct DataChangeTests {
    /// The service `db` on `node2`, with this source at `/data`.
    private func running(with source: String) throws -> FolderWorld {
        var test = try FolderWorld()
        test.disks["node2"]?[source] = .init(rows: 1)
        try test.step()
        try test.add("db", ["\(source):/data"])
        try test.settle()
        try #require(test.world.nodes("db") == ["node2"])
        return test
    }

    private func check(_ test: FolderWorld, _ mounts: [String]) throws -> DataGuard {
        let former = try #require(test.world.snapshot.get(Service.self, "db"))
        var service = former
        service.spec.taskTemplate.containerSpec?.mounts = FolderWorld.mounts(mounts)
        return DataGuard(service: service, former: former, snapshot: test.world.snapshot)
    }

    private func change(_ test: inout FolderWorld, to source: String) throws -> ClusterTask {
        try check(test, ["\(source):/data"]).check()
        try test.world.updateService("db") {
            $0.taskTemplate.containerSpec?.mounts = FolderWorld.mounts(["\(source):/data"])
        }
        try test.settle()
        return try #require(test.world.running("db").first)
    }

    private func choose(_ choice: VolumeReplacement, _ test: inout FolderWorld) throws {
        try test.world.commit { transaction in
            let rules = OperationRules(view: AccessView(whole: transaction.snapshot), now: transaction.now)
            for record in try rules.records(noting: choice) { try transaction.put(record) }
        }
    }

    @Test func folderFollowsItsMountIntoAVolumeOnce() throws {
        var test = try running(with: "/srv/db")
        let task = try change(&test, to: "data")
        #expect(task.nodeID == "node2" && task.data?.copies == ["/data": "/srv/db"])
        try test.world.fail("db")
        #expect(test.world.running("db").map { $0.data?.copies == nil && $0.data?.createdMounts == nil } == [true])
    }

    @Test(arguments: [("old", "new"), ("/srv/old", "/srv/new"), ("old", "/srv/new")], [true, false])
    func otherChangeIsRefusedUntilAUserHasChosen(sources: (old: String, new: String), copies: Bool) throws {
        var test = try running(with: sources.old)
        let refusal = #expect(throws: Refusal.self) { try check(test, ["\(sources.new):/data"]).check() }
        for option in ["copy", "empty"] {
            #expect(
                "\(refusal.map { "\($0)" } ?? "")".contains("volume replace --\(option) \(sources.old) \(sources.new)"))
        }
        try choose(VolumeReplacement(of: sources.old, by: sources.new, copies: copies), &test)
        let task = try change(&test, to: sources.new)
        #expect(task.data?.copies == (copies ? ["/data": sources.old] : nil))
        #expect(task.data?.requiredCopies == (copies ? ["/data"] : nil))
        #expect(task.nodeID == "node2" || !copies)
    }

    @Test func choiceEndsWhenItsServiceReturnsToAPlaceThatAnotherStillUses() throws {
        var test = try running(with: "old")
        try test.add("neighbor", ["old:/data"], labels: ["martlet.update.share-volumes": "true"], on: "node2")
        try test.world.updateService("db") { $0.labels?["martlet.update.share-volumes"] = "true" }
        try test.settle()
        try choose(VolumeReplacement(of: "old", by: "new", copies: false), &test)
        for source in ["new", "old"] { _ = try change(&test, to: source) }
        var next = try #require(test.world.snapshot.get(Service.self, "db")?.example(slot: 1))
        next.spec.containerSpec?.mounts = FolderWorld.mounts(["new:/data"])
        #expect(DataChange.all(of: next, test.world.snapshot).map { $0.warning != nil } == [true])
    }

    @Test func oneTimeCommandIsNoUserOfTheData() throws {
        var test = try running(with: "old")
        try test.add("db-run", ["old:/data"], labels: [Label.command.name: "true"], on: "node2")
        try test.settle()
        try #require(test.world.nodes("db-run") == ["node2"])
        #expect(test.world.snapshot.volume("old", on: "node2")?.uses?.map(\.slot) == ["db.1"])
    }

    @Test func chosenCopyThatIsImpossibleIsRefusedWithTheReason() throws {
        var test = try running(with: "/srv/db")
        try choose(VolumeReplacement(of: "/srv/db", by: "/srv/db/new", copies: true), &test)
        let refusal = #expect(throws: Refusal.self) { try check(test, ["/srv/db/new:/data"]).check() }
        #expect(refusal?.description.contains("because one of the directories contains the other") == true)
    }

    @Test func copyFromARemovedNodeIsRefusedWithTheReason() throws {
        var test = try running(with: "old")
        try choose(VolumeReplacement(of: "old", by: "new", copies: true), &test)
        try test.world.commit { $0.delete(Node.self, "node2") }
        let refusal = #expect(throws: Refusal.self) { try check(test, ["new:/data"]).check() }
        #expect(refusal?.description.contains("was removed") == true)
    }

    @Test func globalServiceIsToldThatNothingIsCopied() throws {
        let test = try running(with: "/srv/db")
        var former = try #require(test.world.snapshot.get(Service.self, "db"))
        former.spec.name = "agent"
        former.spec.mode = .global
        former.spec.taskTemplate.containerSpec?.mounts = FolderWorld.mounts(["/srv/agent:/state"])
        var service = former
        service.spec.taskTemplate.containerSpec?.mounts = FolderWorld.mounts(["state:/state"])
        let warnings = DataGuard(service: service, former: former, snapshot: test.world.snapshot).uncopiedMounts
        #expect(warnings.map { $0.hasPrefix("agent no longer mounts /srv/agent at /state") } == [true])
    }

    @Test func changeIsRefusedAfterTheStackWasRemoved() throws {
        var test = try running(with: "old")
        var service = try check(test, ["new:/data"]).service
        try test.world.remove("db")
        #expect(throws: Refusal.self) {
            try DataGuard(service: service, former: nil, snapshot: test.world.snapshot).check()
        }
        service.spec.labels?[Label.lostNode.name] = "replace"
        try DataGuard(service: service, former: nil, snapshot: test.world.snapshot).check()
    }

    @Test func formerFolderIsForgottenWhenAUserDeletesIt() throws {
        var test = try running(with: "/srv/db")
        _ = try change(&test, to: "data")
        test.disks["node2"]?["/srv/db"] = nil
        try test.settle()
        #expect(test.world.snapshot.volumes(boundTo: "db.1").map(\.volume.name) == ["data"])
    }

    @Test func returnToAFormerPlaceAndRemovalOfAMountGetWarnings() throws {
        var test = try running(with: "/srv/db")
        _ = try change(&test, to: "data")
        let back = try check(test, ["/srv/db:/data"])
        try back.check()
        #expect(back.warnings.map { $0.contains("/srv/db exists already") } == [true])
        #expect(try check(test, []).warnings == ["db.1 no longer mounts data, whose data stays on node2"])
    }

    @Test func anotherPathInTheContainerGetsAWarning() throws {
        let warnings = try check(try running(with: "data"), ["data:/var/data"]).warnings
        #expect(
            warnings.map { $0.hasPrefix("db.1 has kept its data in data at /data, and now mounts it at /var/data") }
                == [true])
    }

    @Test func rollbackToAPlaceThatIsGoneIsRefused() throws {
        var test = try running(with: "/srv/db")
        _ = try change(&test, to: "data")
        test.disks["node2"]?["/srv/db"] = nil
        try test.settle()
        let now = test.world.now
        let refusal = #expect(throws: Refusal.self) {
            try test.world.apply("db") { try $0.rollBack($1, at: now) }
        }
        #expect(refusal?.description.contains("would start without it in /srv/db") == true)
    }
}
