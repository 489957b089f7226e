import ContainerTestSupport
import Foundation
import Glibc
import HTTP
import Platform
import TestSupport
import Testing

@testable import Engine

/// Docker's volume plugin protocol, with a plugin in Python.
@Suite(.enabled(if: canRunContainers && Files.exists("/usr/bin/python3")), .timeLimit(.minutes(15)))
struct VolumePluginTests {
    /// Starts `Tests/testbed/volume_plugin.py`, whose volumes are folders in `volumes`.
    private func startPlugin(_ folder: TestFolder) async throws -> Process {
        try Files.createDirectories(folder.path + "/plugins")
        try Files.createDirectories(folder.path + "/volumes")
        let script = Project.root + "/Tests/testbed/volume_plugin.py"
        let plugin = Process()
        plugin.executableURL = URL(fileURLWithPath: "/usr/bin/python3")
        plugin.arguments = [script, folder.path + "/plugins/cloud.sock", folder.path + "/volumes"]
        // It must not hold what the runner of the tests waits for.
        plugin.standardOutput = FileHandle.nullDevice
        plugin.standardError = FileHandle.nullDevice
        try plugin.run()
        try await eventually { Files.exists(folder.path + "/plugins/cloud.sock") }
        return plugin
    }

    @Test("a plugin's volume is made, filled by a container, unmounted at its end and removed")
    func life() async throws {
        let folder = try TestFolder()
        let plugin = try await startPlugin(folder)
        // It inherits this thread's signal mask, and so takes no other.
        defer { kill(plugin.processIdentifier, SIGKILL) }
        let node = try await TestNode.open(folder, pluginDirectories: [folder.path + "/plugins"])
        var specification = node.specification("echo kept >/d/file")
        var mount = try MountText.parse("far-away:/d")
        mount.volume = VolumeUse()
        mount.volume?.driver = "cloud"
        specification.mounts = [mount]
        let id = try await node.run(specification)
        _ = try await node.engine.wait(id)
        #expect(try Files.readText(folder.path + "/volumes/far-away/file") == "kept\n")
        try await node.engine.remove(id, withVolumes: true)
        #expect(node.engine.volumes.volume("far-away")?.driver == "cloud")
        try await node.engine.containerVolumes.remove("far-away")
        #expect(try Files.list(folder.path + "/volumes").isEmpty)
        await node.close()
    }

    @Test("what a plugin refuses, and a plugin that is not there, are said as Docker says them")
    func failures() async throws {
        let folder = try TestFolder()
        let plugin = try await startPlugin(folder)
        // It inherits this thread's signal mask, and so takes no other.
        defer { kill(plugin.processIdentifier, SIGKILL) }
        let node = try await TestNode.open(folder, loading: false, pluginDirectories: [folder.path + "/plugins"])
        var volume = Volume(name: "full")
        volume.driver = "cloud"
        volume.options = ["fail": "1"]
        let refused = await #expect(throws: EngineError.self) {
            _ = try await node.engine.containerVolumes.create(volume)
        }
        #expect(refused?.message == "create full: VolumeDriver.Create: no space in the cloud")
        volume.driver = "nothing"
        let missing = await #expect(throws: EngineError.self) {
            _ = try await node.engine.containerVolumes.create(volume)
        }
        #expect(missing?.code == .notFound)
        #expect(missing?.message.contains("plugin \"nothing\" not found") == true)
        await node.close()
    }

    @Test("a plugin is found by a file that says its address")
    func discovery() throws {
        let folder = try TestFolder()
        defer { folder.remove() }
        let loop = try EventLoop(name: "plugins")
        defer { loop.stop() }
        let plugins = VolumePlugins(directories: [folder.path], loop: loop)
        try Files.write(folder.path + "/one.spec", Array("unix:///tmp/one.sock\n".utf8))
        try Files.write(folder.path + "/two.json", Array(#"{"Name":"two","Addr":"http://127.0.0.1:9999/"}"#.utf8))
        try Files.write(folder.path + "/bad.json", Array("{".utf8))
        #expect(try plugins.address(of: "one") == .unix("/tmp/one.sock"))
        #expect(try plugins.address(of: "two") == SocketAddress.parse("127.0.0.1:9999"))
        #expect(try plugins.address(of: "../two") == nil)
        #expect(throws: EngineError.self) { _ = try plugins.address(of: "bad") }
        #expect(plugins.names() == ["bad", "one", "two"])
    }
}
