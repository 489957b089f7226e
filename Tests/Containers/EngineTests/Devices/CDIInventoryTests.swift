import DockerAPI
import Platform
import TestSupport
import Testing

@testable import Engine

struct CDIInventoryTests {
    private func file(_ kind: String, _ names: [String], _ edits: String = "env: [A=1]") -> [UInt8] {
        let devices = names.map { "{name: \($0), containerEdits: {\(edits)}}" }.joined(separator: ", ")
        return Array("{cdiVersion: 0.7.0, kind: \(kind), devices: [\(devices)]}".utf8)
    }

    private func configuration(user: UInt32 = 0) -> RuntimeConfiguration {
        let capabilities = RuntimeConfiguration.Process.Capabilities(bounding: [], effective: [], permitted: [])
        return RuntimeConfiguration(
            process: .init(
                terminal: false, user: .init(uid: user, gid: user), args: ["true"], env: ["PATH=/bin", "A=0"], cwd: "/",
                capabilities: capabilities), root: .init(path: "/", readonly: false),
            mounts: [.init(destination: "/dev", type: "tmpfs", source: "tmpfs", options: [])],
            linux: .init(
                namespaces: [], cgroupsPath: "/x", resources: RuntimeResources(), maskedPaths: [], readonlyPaths: []))
    }

    @Test func damagedFileIsNamedAndDisturbsNoOther() throws {
        let folder = try TemporaryDirectory()
        try Files.write(folder.file("good.json"), file("a.com/b", ["one"]))
        try Files.write(folder.file("bad.yaml"), Array("cdiVersion: 0.7.0\nkind: [".utf8))
        try Files.write(folder.file(".bad.yaml.swp"), Array("x".utf8))
        try Files.write(folder.file("readme.txt"), Array("x".utf8))
        try Files.write(folder.file("good.yml"), file("a.com/b", ["one"]))
        let inventory = CDIInventory(of: [folder.file("none"), folder.path])
        #expect(inventory.devices.keys.sorted() == ["a.com/b=one"])
        #expect(inventory.problems.count == 1)
        #expect(inventory.problems.first?.hasPrefix(folder.file("bad.yaml") + ": line ") == true)
        let error = #expect(throws: EngineError.self) { try inventory.edits(for: [.named(["a.com/b=two"])]) }
        for word in ["unresolvable CDI devices a.com/b=two", folder.path, "a.com/b=one", "bad.yaml"] {
            #expect(error?.message.contains(word) == true, "\(word): \(error?.message ?? "")")
        }
    }

    @Test func laterDirectoryCountsMoreAndEqualFilesConflict() throws {
        let early = try TemporaryDirectory()
        let late = try TemporaryDirectory()
        try Files.write(early.file("a.json"), file("a.com/b", ["one", "two"]))
        try Files.write(late.file("a.json"), file("a.com/b", ["one"]))
        let inventory = CDIInventory(of: [early.path, late.path])
        #expect(inventory.devices["a.com/b=one"]?.file == late.file("a.json"))
        #expect(inventory.devices["a.com/b=two"]?.file == early.file("a.json") && inventory.problems.isEmpty)
        try Files.write(late.file("b.yaml"), file("a.com/b", ["one", "three"]))
        let conflicting = CDIInventory(of: [early.path, late.path])
        #expect(conflicting.devices.keys.sorted() == ["a.com/b=three", "a.com/b=two"])
        #expect(conflicting.problems.first?.contains("a.com/b=one is also in \(late.file("a.json"))") == true)
    }

    @Test func gpusAreOfTheVendorThatTheNodeHas() throws {
        let folder = try TemporaryDirectory()
        let all = HostOptions.DeviceRequest(count: -1, capabilities: [["gpu"]])
        let error = #expect(throws: EngineError.self) { try CDIInventory(of: [folder.path]).edits(for: [all]) }
        #expect(error?.message.contains("with capabilities: [[gpu]]") == true)
        #expect(error?.message.contains("nvidia-ctk cdi generate") == true)
        try Files.write(folder.file("amd.json"), file("amd.com/gpu", ["0", "all"]))
        #expect(try CDIInventory(of: [folder.path]).edits(for: [all]).count == 2)
        let none = HostOptions.DeviceRequest(count: 0, capabilities: [["gpu"]])
        #expect(try CDIInventory(of: []).edits(for: [none]).isEmpty)
    }

    @Test func whatThisVersionDoesNotDoIsRefusedWithItsReason() throws {
        let folder = try TemporaryDirectory()
        try Files.write(folder.file("a.json"), file("a.com/b", ["one"], "intelRdt: {closID: fast}"))
        let error = #expect(throws: EngineError.self) {
            try CDIInventory(of: [folder.path]).edits(for: [.named(["a.com/b=one"])])
        }
        #expect(error?.code == .unsupported && error?.message.contains("intelRdt") == true)
    }

    @Test func editsChangeTheConfiguration() throws {
        let folder = try TemporaryDirectory()
        let edits = """
            env: [A=2, B=3], additionalGIDs: [0, 44],
            deviceNodes: [{path: /dev/fake, hostPath: /dev/null}, {path: /dev/quiet, type: c, major: 9, permissions: none}],
            mounts: [{hostPath: /etc, containerPath: /dev/a/b}, {hostPath: tmpfs, containerPath: /a, type: tmpfs}],
            hooks: [{hookName: startContainer, path: /in/container}]
            """
        try Files.write(folder.file("a.json"), file("a.com/b", ["one"], edits))
        var result = configuration(user: 33)
        for (file, edits) in try CDIInventory(of: [folder.path]).edits(for: [.named(["a.com/b=one"])]) {
            try result.apply(edits, from: file)
        }
        #expect(result.process.env == ["PATH=/bin", "A=2", "B=3"] && result.process.user.additionalGids == [44])
        let null = try #require(result.linux.devices?.first)
        #expect((null.path, null.type, null.major, null.minor) == ("/dev/fake", "c", 1, 3))
        #expect((null.fileMode, null.uid, null.gid) == (0o666, 33, 33))
        #expect(result.linux.devices?.last?.major == 9)
        #expect(result.linux.resources.devices == [.init(allow: true, type: "c", major: 1, minor: 3, access: "rwm")])
        #expect(result.mounts.map(\.destination) == ["/dev", "/a", "/dev/a/b"])
        #expect(result.mounts.map(\.type) == ["tmpfs", "tmpfs", "bind"] && result.mounts.last?.options == ["rbind"])
        #expect(result.hooks?["startContainer"]?.first?.path == "/in/container")
    }

    @Test(arguments: [
        "deviceNodes: [{path: /dev/none/such}]", "deviceNodes: [{path: /dev/x, hostPath: /dev/null, type: b}]",
        "mounts: [{hostPath: /none/such.so, containerPath: /a}]", "hooks: [{hookName: poststop, path: /none/such}]",
    ])
    func whatTheHostLacksIsNamedWithTheFile(edits: String) throws {
        let folder = try TemporaryDirectory()
        try Files.write(folder.file("a.json"), file("a.com/b", ["one"], edits))
        let found = try CDIInventory(of: [folder.path]).edits(for: [.named(["a.com/b=one"])])
        var result = configuration()
        let error = #expect(throws: EngineError.self) {
            for (file, edits) in found { try result.apply(edits, from: file) }
        }
        #expect(error?.message.hasPrefix(folder.file("a.json")) == true, "\(error?.message ?? "")")
    }
}
