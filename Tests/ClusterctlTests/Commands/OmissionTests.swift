import Compose
import Model
import Platform
import Testing

@testable import Stacks
@testable import clusterctl

@Suite struct OmissionTests {
    private func stack(_ text: String) throws -> Stack {
        let sources = ProjectSources(folder: "/work") { _ in
            nil
        } read: { path, _ in
            path == "/work/compose.yaml" ? Array(text.utf8) : nil
        }
        return try Stack("shop", of: try Project(.init(files: ["compose.yaml"]), from: sources), from: sources)
    }

    private func volume(_ name: String, outdated: String) throws -> VolumeSummary {
        let text = """
            {"Name": "\(name)", "Driver": "local", "NodeID": "n1", "Node": "host1", "Status": "ok", "Slots": [], "Users": [],
             "Labels": {"\(Label.outdated)": "\(outdated)"}}
            """
        return try JSON.decode(VolumeSummary.self, from: Array(text.utf8))
    }

    @Test func aStackWithOmissionsIsNotUpToDateAndEachCountsOnce() throws {
        var stack = try stack("services: {app: {image: a}}")
        #expect(stack.unchangedSummary == "shop is up to date")
        stack.omissions = Array(repeating: Omission("x has changed", remedy: "Run y"), count: 2)
        #expect(stack.unchangedSummary == "shop is unchanged, but 1 change is not applied")
        #expect(stack.omissionWarnings == ["not applied: x has changed. Run y"])
    }

    @Test(arguments: [("n1", 1), ("n2", 0)])
    func anOutdatedAnonymousVolumeCountsWhileItsTaskRunsOnIt(node: String, count: Int) throws {
        let stack = try stack("services: {app: {image: a}}")
        let task = ClusterTask(
            id: "t1", createdAt: .zero, spec: stack.services[0].spec.taskTemplate, serviceID: "s1",
            serviceName: "shop_app",
            slot: 1, nodeID: node, desiredState: .running, specVersion: nil)
        let found = OutdatedVolumes.omissions(
            of: stack, among: [try volume("0a1b", outdated: "shop_app.1:/modules")], tasks: [task])
        #expect(found.count == count)
        #expect(
            found.allSatisfy { $0.change.contains("/modules") && $0.remedy.contains("--renew-anon-volumes shop app") })
    }

    @Test(arguments: [
        ("/conf", ".", "changes of ./data"), ("/conf", "a/b", "./data/a/b has"), ("/var/lib/mysql", ".", ""),
    ])
    func anOutdatedProjectVolumeCountsUnlessItHasADatabase(target: String, label: String, start: String) throws {
        let given = try stack("services: {app: {image: a, volumes: ['./data:\(target)']}}")
        let places = try ProjectPlaces(of: given, present: [], listed: nil, isOnNode: false) { _ in .folder }
        let found = OutdatedVolumes.omissions(
            of: try places.placedStack(), among: [try volume(places.volumes[0].name, outdated: label)], tasks: [])
        #expect(found.map { $0.change.hasPrefix(start) } == (start.isEmpty ? [] : [true]))
    }

    @Test func anUpgradeNamesTheBuildsAndVariablesThatItLeavesOut() throws {
        var release = ReleaseSpec(try stack("services: {app: {image: a}, other: {image: b}}"), prunes: false)
        release.spared = ["shop_other"]
        let found = StackUpgrade(release, builds: ["shop_app": "1", "shop_other": "2"]).omissions(pendingVariables: [
            "A"
        ])
        #expect(
            found.map { $0.change.prefix { $0 != "," } } == [
                "the newer build for shop_other", "the change of the variable A",
            ])
    }

    @Test func rollbackSaysWhichFilesInVolumesReturn() throws {
        var release = ReleaseSpec(try stack("services: {app: {image: a}}"), prunes: true)
        var running = release.stack.services[0].spec
        func notes() -> [String] { StackRollback.notes(on: release, over: [running]) }
        #expect(notes() == ["No data is restored: volumes stay as they are."])
        running.renewal = "1"
        #expect(notes().last?.contains("keep the files that a later --renew-anon-volumes put there") == true)
        release.stack.services[0].spec.renewal = ContainerSpec.renewalUndoPrefix + "1"
        #expect(notes().count == 2 && notes()[0].hasSuffix("only these files return to their earlier version:"))
    }

    @Test(arguments: [
        (["psql", "-c", "select 1"], true), (["sh", "-c", "sleep 1 && psql -f /a.sql"], true), ([], false),
        (["/start.sh", "--user", "mysql"], false), (["sh", "-c", "psql -l; exec postgres"], false),
    ])
    func clientOfADatabaseIsKnownByItsCommand(words: [String], isClient: Bool) {
        #expect(ServiceProgram(image: "postgres:17", words: words, environment: []).isDatabaseClient == isClient)
    }

    @Test func theRecordsOfRunningServicesAreKept() throws {
        let text = "services: {app: {image: a}, other: {image: b}}"
        var running = try stack(text).services.map(\.spec)
        for index in running.indices {
            running[index].labels?[Label.sources.name] = "1.2"
            running[index].taskTemplate.containerSpec?.labels?[ContainerSpec.renewalLabel] = "3"
        }
        var next = try stack(text.replacing("image: b", with: "image: c"))
        next.keepRecords(of: running)
        #expect(next.services[0].spec == running[0])
        #expect(next.services[1].spec.labels?[Label.sources.name] == nil)
    }
}
