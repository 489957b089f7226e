import ContainerTestSupport
import Glibc
import Model
import Platform
import TestSupport
import Testing

@testable import Engine

/// The engine's checks of database servers, with real containers. The test image counts as one by its mount at the path of MySQL.
@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15)))
struct DatabaseCheckTests {
    private func server(
        _ service: String, on source: String, _ node: TestNode, choosing choice: VolumeReplacement? = nil
    )
        throws -> ContainerSpecification
    {
        var result = node.specification("", name: "\(service).1.\(Identifier.random())")
        // The word after a script names the server.
        result.entrypoint = ["/bin/sh", "-c", "exec sleep 1000", "start.sh", "mysqld"]
        result.mounts = [try MountText.parse("\(source):/var/lib/mysql")]
        result.labels["com.docker.swarm.service.name"] = service
        result.database = DatabaseRules()
        result.database?.keepsData = true
        result.database?.choices = [choice].compactMap(\.self)
        return result
    }

    private func refusal(of container: ContainerSpecification, _ node: TestNode) async -> String {
        await #expect(throws: EngineError.self) { _ = try await node.run(container) }?.message ?? ""
    }

    @Test func secondServerIsRefusedOnARenamedDirectoryAndBehindALink() async throws {
        let node = try await TestNode.open(try TestFolder())
        let top = node.folder.path
        try Files.createDirectories(top + "/shop")
        var earlier = try server("first", on: top + "/shop", node)
        earlier.database = nil
        let first = try await node.run(earlier)
        try Files.rename(top + "/shop", to: top + "/renamed")
        try #require(symlink("renamed", top + "/link") == 0)
        for name in ["renamed", "link"] {
            let message = await refusal(of: try server("second", on: "\(top)/\(name)", node), node)
            #expect(
                message.hasPrefix("first runs a database server on the files of \(top)/\(name), under another path"))
        }
        try Files.createDirectories(top + "/shop")
        _ = try await node.run(server("third", on: top + "/shop", node))
        try await node.engine.stop(first, grace: .zero)
        _ = try await node.run(server("second", on: top + "/link", node))
        await node.close()
    }

    @Test func oneOfTwoServersThatStartTogetherGetsTheFiles() async throws {
        let node = try await TestNode.open(try TestFolder())
        let (first, second) = (try server("first", on: "db", node), try server("second", on: "db", node))
        for container in [first, second] { _ = try await node.engine.create(container) }
        let engine = node.engine
        async let one = try? engine.start(first.id)
        async let other = try? engine.start(second.id)
        let pids = await [one, other]
        #expect(pids.compactMap(\.self).count == 1)
        await node.close()
    }

    @Test func oneTimeCommandIsToldToStartNoServer() async throws {
        let node = try await TestNode.open(try TestFolder())
        _ = try await node.run(server("db", on: "db", node))
        var command = try server("run", on: "db", node)
        command.database?.isOneTimeCommand = true
        let message = await refusal(of: command, node)
        #expect(message.hasSuffix("SERVICE -- COMMAND'") && !message.contains("service rm"))
        await node.close()
    }

    @Test func databaseChangesItsDataDirectoryOnlyAfterAChoice() async throws {
        let node = try await TestNode.open(try TestFolder())
        func database(in path: String, emptyAfter former: String? = nil, as next: String = "") throws
            -> ContainerSpecification
        {
            var result = try server(
                "db", on: "db", node, choosing: former.map { .init(of: $0, by: next, copies: false) })
            result.command = ["--datadir=" + path]
            return result
        }
        let first = try await node.run(database(in: "/var/lib/mysql/a"))
        let top = node.engine.volumes.local.data("db")
        try Files.createDirectories(top + "/a")
        try Files.write(top + "/a/rows", Array("1".utf8))
        try await node.engine.remove(first, force: true)

        let outer = await refusal(of: try database(in: "/var/lib/mysql"), node)
        #expect(outer.hasPrefix("db would start empty") && outer.contains("--empty db/a db'"))
        let inner = await refusal(of: try database(in: "/var/lib/mysql/a/b"), node)
        #expect(inner.contains("--empty db/a db/a/b'") && !inner.contains("--copy"))
        let second = try await node.run(database(in: "/var/lib/mysql/a/b", emptyAfter: "db/a", as: "db/a/b"))
        try Files.createDirectories(top + "/a/b")
        try Files.write(top + "/a/b/rows", Array("2".utf8))
        try await node.engine.remove(second, force: true)

        let back = await refusal(of: try database(in: "/var/lib/mysql/a"), node)
        #expect(back.hasPrefix("db would start on older files"))
        let outside = await refusal(of: try database(in: "/outside"), node)
        #expect(outside.contains("--empty db container:/outside'") && !outside.contains("--copy"))
        _ = try await node.run(database(in: "/outside", emptyAfter: "db", as: "container:/outside"))
        await node.close()
    }

    @Test func renamedDatabaseIsAskedAboutDataThatHasMovedToTheNode() async throws {
        let node = try await TestNode.open(try TestFolder())
        var moved = Volume(name: "old")
        moved.arrivedBy = "move"
        try await node.engine.containerVolumes.install(moved, from: nil)
        try Files.write(node.engine.volumes.local.data("old") + "/rows", Array("1".utf8))
        let spec = TaskSpec(containerSpec: ContainerSpec(image: "mysql"))
        let task = ClusterTask(id: "t", createdAt: .zero, spec: spec, serviceID: "db", serviceName: "db", slot: 1)
        var renamed = try server("database", on: "new", node)
        renamed.database?.renamedData = .init(of: "old", at: "/var/lib/mysql", by: task)
        #expect(await refusal(of: renamed, node).contains("replace --copy old new'"))
        renamed.database?.choices = [.init(of: "old", by: "new", copies: true)]
        _ = try await node.run(renamed)
        #expect(try Files.readText(node.engine.volumes.local.data("new") + "/rows") == "1")
        await node.close()
    }

    @Test(arguments: [true, false]) func olderFilesThatHaveArrivedWithTheDataAreRefused(hasRunHere: Bool) async throws {
        let node = try await TestNode.open(try TestFolder())
        let rows = { (volume: String) in node.engine.volumes.local.data(volume) + "/rows" }
        func install(_ name: String, by operation: String) async throws {
            var volume = Volume(name: name)
            volume.arrivedBy = operation
            try await node.engine.containerVolumes.install(volume, from: nil)
            try Files.write(rows(name), Array(name.utf8))
        }
        for name in ["old", "new"] { try await install(name, by: "restore") }
        if hasRunHere {
            try await node.engine.remove(try await node.run(server("db", on: "new", node)), force: true)
            try await node.engine.containerVolumes.remove("new")
            try await install("new", by: "second restore")
            try await node.engine.remove(try await node.run(server("db", on: "new", node)), force: true)
        }
        let spec = TaskSpec(containerSpec: ContainerSpec(image: "mysql"))
        let task = ClusterTask(id: "t", createdAt: .zero, spec: spec, serviceID: "db", serviceName: "db", slot: 1)
        var back = try server("db", on: "old", node)
        back.database?.renamedData = .init(of: "new", at: "/var/lib/mysql", by: task)
        #expect(await refusal(of: back, node).hasPrefix("db would start on older files in the volume old"))
        back.database?.choices = [.init(of: "new", by: "old", copies: true)]
        try await node.engine.remove(try await node.run(back), force: true)
        #expect(try Files.readText(rows("old")) == "new")

        try await install("prepared", by: "restore under a new name")
        _ = try await node.run(server("db", on: "prepared", node))
        await node.close()
    }

    @Test func rollbackIsAskedOnceAboutNewerDataThatHasMovedToTheNode() async throws {
        let node = try await TestNode.open(try TestFolder())
        let rows = { (volume: String) in node.engine.volumes.local.data(volume) + "/rows" }
        try await node.engine.remove(try await node.run(server("db", on: "old", node)), force: true)
        try Files.write(rows("old"), Array("1".utf8))
        var moved = Volume(name: "new")
        moved.arrivedBy = "move"
        try await node.engine.containerVolumes.install(moved, from: nil)
        try Files.write(rows("new"), Array("2".utf8))
        let spec = TaskSpec(containerSpec: ContainerSpec(image: "mysql"))
        let task = ClusterTask(id: "t", createdAt: .zero, spec: spec, serviceID: "s", serviceName: "database", slot: 1)
        func rollback(choosing choice: VolumeReplacement?) throws -> ContainerSpecification {
            var result = try server("db", on: "old", node, choosing: choice)
            result.database?.renamedData = .init(of: "new", at: "/var/lib/mysql", by: task)
            return result
        }
        #expect(await refusal(of: try rollback(choosing: nil), node).hasPrefix("db would start on older files"))
        let copy = VolumeReplacement(of: "new", by: "old", copies: true)
        try await node.engine.remove(try await node.run(rollback(choosing: copy)), force: true)
        #expect(try Files.readText(rows("old")) == "2")
        try Files.write(rows("old"), Array("3".utf8))
        _ = try await node.run(rollback(choosing: copy))
        #expect(try Files.readText(rows("old")) == "3")
        await node.close()
    }

    @Test(arguments: ["alone", "with the new volume", "before a start", "during a run"])
    func restoreOfThePreviousVolumeExcusesAStartOnlyIfNoServerHasRunSince(when: String) async throws {
        let node = try await TestNode.open(try TestFolder())
        func database(_ name: String, choosing choice: VolumeReplacement? = nil) throws -> ContainerSpecification {
            var result = try server(name, on: name, node, choosing: choice)
            result.usersOwner = "stack shop"
            result.database?.stackServices = [name]
            return result
        }
        func restore(_ name: String) async throws {
            try await node.engine.containerVolumes.remove(name)
            var volume = Volume(name: name)
            volume.arrivedBy = "restore"
            try await node.engine.containerVolumes.install(volume, from: nil)
            try Files.write(node.engine.volumes.local.data(name) + "/rows", Array("1".utf8))
        }
        try await node.engine.remove(try await node.run(database("old")), force: true)
        try Files.write(node.engine.volumes.local.data("old") + "/rows", Array("1".utf8))
        let renamed = try await node.run(database("new", choosing: .init(of: "old", by: "new", copies: true)))
        if when == "during a run" { try await restore("old") }
        try await node.engine.remove(renamed, force: true)
        if when != "during a run" { try await restore("old") }
        if when == "with the new volume" { try await restore("new") }
        if when == "before a start" { try await node.engine.remove(try await node.run(database("new")), force: true) }
        if when == "alone" { try await node.engine.remove(try await node.run(database("old")), force: true) }
        let older = when == "alone" ? "new" : "old"
        #expect(await refusal(of: try database(older), node).hasPrefix("\(older) would start on older files"))
        await node.close()
    }

    @Test func databaseChangesItsVolumeOnlyAfterAChoice() async throws {
        let node = try await TestNode.open(try TestFolder())
        let rows = { (volume: String) in node.engine.volumes.local.data(volume) + "/rows" }
        let first = try await node.run(server("db", on: "old", node))
        try Files.write(rows("old"), Array("1".utf8))
        try await node.engine.remove(first, force: true)

        let empty = await refusal(of: try server("db", on: "new", node), node)
        #expect(empty.hasPrefix("db would start empty in the volume new") && empty.contains("replace --copy old new'"))
        #expect(node.engine.volumes.volume("new") == nil)
        let second = try await node.run(
            server("db", on: "new", node, choosing: .init(of: "old", by: "new", copies: true)))
        #expect(try Files.readText(rows("new")) == "1")
        try Files.write(rows("new"), Array("2".utf8))
        try await node.engine.remove(second, force: true)

        #expect(await refusal(of: try server("db", on: "old", node), node).hasPrefix("db would start on older files"))
        let third = try await node.run(
            server("db", on: "old", node, choosing: .init(of: "new", by: "old", copies: true)))
        #expect(try Files.readText(rows("old")) == "2")
        let top = node.engine.volumes.local.data("old")
        let aside = try #require(try Files.list(top).first { $0.hasPrefix(".martlet-old-") })
        #expect(try Files.readText("\(top)/\(aside)/rows") == "1")
        try await node.engine.remove(third, force: true)

        var automatic = try server("db", on: "new", node)
        automatic.database?.acceptsAnyData = true
        _ = try await node.run(automatic)
        let stored = try DatabaseHistory(file: node.engine.configuration.databaseHistoryFile)
        #expect(stored.runs.map { $0.directories.map(\.source) + $0.left.map(\.source) } == [["new", "old"]])
        await node.close()
    }
}
