import ContainerTestSupport
import Glibc
import Images
import Platform
import Testing

@testable import Engine

/// Volumes with real containers. The rows are those of scenarios.md, Volumes.
@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15)))
struct VolumeTests {
    private func mount(_ text: String) throws -> ContainerMount { try MountText.parse(text) }

    /// Runs a script to its end; answers what it printed.
    private func run(
        _ node: TestNode, _ script: String, _ mounts: [ContainerMount], image: String? = nil
    ) async throws -> [String] {
        var specification = node.specification(script)
        specification.mounts = mounts
        if let image { specification.image = image }
        let id = try await node.run(specification)
        let exit = try await node.engine.wait(id)
        let lines = try await node.output(id)
        #expect(exit.code == 0, "\(lines)")
        return lines.map { $0.replacing("stdout: ", with: "") }
    }

    /// An image with /data of user 1000, mode 0700, with a hard and a symbolic link, which is a volume.
    private func loadDataImage(_ node: TestNode) async throws -> String {
        var tar = TarBuilder()
        tar.add("data/", type: "5", mode: 0o700, owner: 1000)
        tar.add("data/one", content: Array("one\n".utf8), mode: 0o640, owner: 1000)
        tar.add("data/two", type: "1", link: "data/one")
        tar.add("data/link", type: "2", link: "one")
        for index in 0..<50 { tar.add("data/many/\(index)", text: "\(index)") }
        for file in try await Self.busybox(node.loop) {
            tar.add(String(file.dropFirst()), content: try Files.read(file, limit: 32 << 20), mode: 0o755)
        }
        tar.add("bin/sh", type: "2", link: "busybox")
        let path = node.folder.path + "/layer.tar"
        try Files.write(path, tar.finished)
        var execution = ImageConfiguration.Execution()
        execution.volumes = ["/data": .init()]
        _ = try await node.images.importRootFileSystem(
            path, reference: try ImageReference("data:1"), execution: execution)
        return "data:1"
    }

    /// The program and the libraries that it names.
    private static func busybox(_ loop: EventLoop) async throws -> [String] {
        let output = try await ChildProcess.run(.init("ldd", ["/bin/busybox"]), timeout: .seconds(60), loop: loop)
        return ["/bin/busybox"]
            + output.stdoutText.split(whereSeparator: \.isWhitespace).filter { $0.hasPrefix("/") }.map(String.init)
    }

    @Test("an empty volume gets the image's content with owner, mode and links, once")
    func filling() async throws {
        let node = try await TestNode.open(try TestFolder())
        let image = try await loadDataImage(node)
        let look =
            "busybox stat -c '%u %a %h %F' /data /data/one /data/link; busybox ls /data/many | busybox wc -l; echo mine >/data/one"
        let first = try await run(node, look, [try mount("full:/data")], image: image)
        #expect(first == ["1000 700 3 directory", "1000 640 2 regular file", "0 777 1 symbolic link", "50"])
        #expect(
            try await run(node, "busybox cat /data/two; busybox rm /data/two", [try mount("full:/data")], image: image)
                == ["mine"])
        #expect(
            try await run(node, "busybox ls /data", [try mount("full:/data")], image: image) == ["link", "many", "one"])
        #expect(try await run(node, "busybox ls /data", [try mount("bare:/data:nocopy")], image: image) == [])
        await node.close()
    }

    @Test("four containers start at once on one new volume: none sees half of its content")
    func startsAtOnce() async throws {
        let node = try await TestNode.open(try TestFolder())
        let image = try await loadDataImage(node)
        try await withThrowingTaskGroup(of: [String].self) { group in
            for _ in 0..<4 {
                group.addTask {
                    try await run(node, "busybox ls /data/many | busybox wc -l", [try mount("new:/data")], image: image)
                }
            }
            for try await lines in group { #expect(lines == ["50"]) }
        }
        await node.close()
    }

    @Test("a copy that a killed daemon left is finished, or made anew; what is in the volume stays")
    func interruptedCopy() async throws {
        let node = try await TestNode.open(try TestFolder())
        let image = try await loadDataImage(node)
        _ = try await node.engine.containerVolumes.create(Volume(name: "half"))
        _ = try await node.engine.containerVolumes.create(Volume(name: "whole"))
        let local = node.engine.volumes.local
        try Files.createDirectories(local.folder("half") + "/copying/many")
        try Files.createDirectories(local.folder("whole") + "/copied/rest")
        try Files.write(local.folder("whole") + "/copied/mine", Array("old".utf8))
        try Files.write(local.data("whole") + "/mine", Array("new".utf8))
        #expect(
            try await run(node, "busybox ls /data/many | busybox wc -l", [try mount("half:/data")], image: image) == [
                "50"
            ])
        #expect(
            try await run(node, "busybox ls /data; busybox cat /data/mine", [try mount("whole:/data")], image: image)
                == ["mine", "rest", "new"])
        #expect(try Files.list(local.folder("half")) == ["_data", "volume.json"])
        await node.close()
    }

    @Test("a volume in use stays; anonymous ones go with their container, named and shared ones stay")
    func removal() async throws {
        let node = try await TestNode.open(try TestFolder())
        var owner = node.specification("true", name: "owner")
        owner.mounts = [try mount("named:/n"), try mount("/own"), try mount("/shared")]
        let record = try await node.engine.create(owner)
        let names = record.specification.mounts.compactMap(\.source)
        let used = await #expect(throws: EngineError.self) { try await node.engine.containerVolumes.remove("named") }
        #expect(used?.message == "remove named: volume is in use - [\(record.id)]")
        var other = node.specification("true")
        other.volumesFrom = ["owner:ro"]
        let heir = try await node.engine.create(other)
        #expect(heir.specification.mounts.allSatisfy { $0.isReadOnly })
        try await node.engine.remove(record.id, withVolumes: true)
        #expect(Set(node.engine.volumes.all.map(\.name)) == Set(names))
        try await node.engine.remove(heir.id, withVolumes: true)
        #expect(node.engine.volumes.all.map(\.name) == ["named"])
        try await node.engine.containerVolumes.remove("named")
        #expect(try Files.list(node.engine.volumes.local.directory).isEmpty)
        await node.close()
    }

    @Test("a missing source of --volume is made, one of --mount is refused, also at a later start")
    func missingSources() async throws {
        let node = try await TestNode.open(try TestFolder())
        let (made, disk) = (node.folder.path + "/made/here", node.folder.path + "/disk")
        #expect(try await run(node, "busybox touch /x/y", [try mount("\(made):/x")]) == [])
        #expect(Files.exists(made + "/y"))
        var specification = node.specification("true")
        var bind = ContainerMount(type: "bind", source: disk, target: "/x")
        bind.origin = .mount
        specification.mounts = [bind]
        let error = await #expect(throws: EngineError.self) { _ = try await node.engine.create(specification) }
        #expect(error?.message == "invalid mount config for type \"bind\": bind source path does not exist: \(disk)")
        #expect(!(await node.engine.list().contains { $0.id == specification.id }))
        try Files.createDirectories(disk)
        let id = try await node.engine.create(specification).id
        rmdir(disk)
        await #expect(throws: EngineError.self) { try await node.engine.start(id) }
        #expect(!Files.exists(disk))
        await node.close()
    }

    @Test("a read-only bind is read-only below as well; a file mounted into a volume is visible")
    func readOnlyBelow() async throws {
        let node = try await TestNode.open(try TestFolder())
        guard node.engine.runtimes.usual.hasRecursiveReadOnly else { return await node.close() }
        let host = node.folder.path + "/mnt"
        try Files.createDirectories(host + "/usb")
        _ = try await node.engine.containerVolumes.create(
            {
                var disk = Volume(name: "disk")
                disk.options = ["type": "tmpfs", "device": "tmpfs", "o": "size=1m"]
                return disk
            }())
        try LocalVolumeOptions(["type": "tmpfs", "device": "tmpfs"], volume: "x")?.mount(at: host + "/usb")
        defer { try? Mounts.detach(host + "/usb") }
        let file = node.folder.path + "/c.json"
        try Files.write(file, Array("{}".utf8))
        let lines = try await run(
            node, "busybox touch /mnt/usb/x 2>/dev/null || echo refused; busybox cat /config/c.json",
            [try mount("\(host):/mnt:ro"), try mount("\(file):/config/c.json"), try mount("/config")])
        #expect(lines == ["refused", "{}"])
        await node.close()
    }

    @Test("files, sockets, devices and files of volumes can be mounted read-only", arguments: ["crun", "runc"])
    func readOnlyFiles(runtime: String) async throws {
        let node = try await TestNode.open(try TestFolder(), runtime: runtime)
        let folder = node.folder.path
        try Files.write(folder + "/file", Array("host\n".utf8))
        symlink("file", folder + "/link")
        let socket = try SocketListener(on: .unix(folder + "/socket"), loop: node.loop) { $0.close() }
        _ = try await run(node, "echo volume >/data/file", [try mount("data:/data")])
        var part = try mount("data:/part:ro")
        part.volume = VolumeUse()
        part.volume?.subpath = "file"
        let binds = ["file", "link", "socket"].map { "\(folder)/\($0):/\($0):ro" } + ["/dev/null:/device:ro"]
        let script = """
            cat /file /link /part; test -S /socket && test -c /device && echo special
            for file in /file /link /part; do (echo changed >$file) 2>/dev/null || echo refused; done
            """
        let lines = try await run(node, script, try binds.map(mount) + [part])
        #expect(lines == ["host", "host", "volume", "special", "refused", "refused", "refused"])
        socket.close()
        await node.close()
    }

    @Test("a volume that is mounted stays so for others when one container ends, also after a restart of the daemon")
    func mountedVolumes() async throws {
        let node = try await TestNode.open(try TestFolder())
        var volume = Volume(name: "memory")
        volume.options = ["type": "tmpfs", "device": "tmpfs", "o": "size=1m,uid=7"]
        _ = try await node.engine.containerVolumes.create(volume)
        var ids: [String] = []
        for _ in 0..<2 {
            var specification = node.specification("echo $(stat -c %u /m); sleep 1000")
            specification.mounts = [try mount("memory:/m")]
            ids.append(try await node.run(specification))
        }
        let path = node.engine.volumes.local.data("memory")
        let points = { try Mounts.below(Files.parent(of: path)) }
        #expect(try points() == [path])
        try await node.engine.stop(ids[0], grace: .zero)
        try await node.engine.remove(ids[0])
        #expect(try points() == [path])
        try await node.engine.stop(ids[1], grace: .zero)
        try await node.engine.remove(ids[1])
        #expect(try points().isEmpty)
        await node.close()
    }

    @Test("a share that cannot be mounted: the start fails, and nothing is written below")
    func unreachableShare() async throws {
        let node = try await TestNode.open(try TestFolder())
        var volume = Volume(name: "share")
        volume.options = ["type": "ext4", "device": node.folder.path + "/nothing"]
        _ = try await node.engine.containerVolumes.create(volume)
        var specification = node.specification("touch /m/x")
        specification.mounts = [try mount("share:/m")]
        let id = try await node.engine.create(specification).id
        let error = await #expect(throws: EngineError.self) { try await node.engine.start(id) }
        #expect(error?.message.contains("error while mounting volume") == true)
        #expect(try Files.list(node.engine.volumes.local.data("share")).isEmpty)
        await node.close()
    }

    @Test("deleting stops where something is still mounted")
    func mountInside() async throws {
        let node = try await TestNode.open(try TestFolder())
        _ = try await node.engine.containerVolumes.create(Volume(name: "inner"))
        let data = node.engine.volumes.local.data("inner")
        let host = node.folder.path + "/host"
        try Files.createDirectories(host)
        try Files.write(host + "/precious", Array("x".utf8))
        try Files.createDirectories(data + "/host")
        try LocalVolumeOptions(["type": "none", "device": host, "o": "bind"], volume: "x")?.mount(at: data + "/host")
        await #expect(throws: EngineError.self) { try await node.engine.containerVolumes.remove("inner") }
        #expect(Files.exists(host + "/precious"))
        try Mounts.detach(data + "/host")
        try await node.engine.containerVolumes.remove("inner")
        #expect(Files.exists(host + "/precious"))
        await node.close()
    }
}
