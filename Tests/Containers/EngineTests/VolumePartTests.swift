import ContainerTestSupport
import DockerAPI
import Glibc
import Platform
import TestSupport
import Testing

@testable import Engine

/// Containers that have a part of a volume (`volume-subpath`).
struct VolumePartTests {
    @Test(arguments: [
        ("a", "a"), ("a/b", "a/b"), ("./a//b/", "a/b"), ("a/../b", "b"), ("a/..", "."), (".", "."), ("..a", "..a"),
        ("e\u{301}", "e\u{301}"),
    ])
    func pathsInAVolumeAreTidied(text: String, path: String) {
        #expect(VolumeSubpath(text)?.path.utf8.elementsEqual(path.utf8) == true)
    }

    @Test(arguments: ["", "/", "/a", "..", "../a", "a/../../a", "a\0b", String(repeating: "a/", count: 2_048)])
    func otherPathsAreRefused(text: String) { #expect(VolumeSubpath(text) == nil) }

    /// Folders, files, and links that stay inside and lead outside.
    private func fill(_ volume: String) throws {
        try Files.createDirectories(volume + "/sub/empty")
        try Files.createDirectories(volume + "/links")
        try Files.write(volume + "/sub/file", Array("in sub\n".utf8))
        for (link, target) in [
            ("good", "../sub"), ("root", "/"), ("bad", "root"), ("up", "../../.."), ("loop", "loop"),
            ("self", "/proc/self/cwd"),
        ] {
            try checked(symlink(target, "\(volume)/links/\(link)"), "symlink", link)
        }
    }

    @Test func linksNeverLeadOutOfTheVolume() throws {
        let folder = try TemporaryDirectory()
        let volume = folder.path + "/volume"
        try fill(volume)
        func refusal(_ path: String) -> String? {
            let error = #expect(throws: EngineError.self) { _ = try VolumePart(volume: volume, path: path).open() }
            return error?.message
        }
        for path in ["sub", "sub/file", "links/good", "links/good/file", "."] {
            _ = try VolumePart(volume: volume, path: path).open()
        }
        for path in ["links/root", "links/bad", "links/up", "links/root/etc", "links/up/volume/sub", "links/self"] {
            #expect(
                refusal(path) == "path concatenation escapes the base directory, base: \(volume), subpath: \(path)")
        }
        #expect(refusal("no/thing")?.hasSuffix("lstat \(volume)/no/thing: no such file or directory") == true)
        #expect(refusal("links/loop")?.hasPrefix("cannot access path \(volume)/links/loop") == true)
    }

    @Test("a container gets a directory or a file of a volume, again at each start", .enabled(if: canRunContainers))
    func containers() async throws {
        let node = try await TestNode.open(try TestFolder())
        _ = try await node.engine.containerVolumes.create(Volume(name: "data"))
        let volume = node.engine.volumes.local.data("data")
        try fill(volume)
        func create(_ script: String, _ parts: [String: String]) async throws -> String {
            var specification = node.specification(script)
            specification.mounts = parts.sorted { $0.key < $1.key }.map { target, subpath in
                var mount = ContainerMount(type: "volume", source: "data", target: target)
                mount.origin = .mount
                mount.volume = VolumeUse()
                mount.volume?.subpath = subpath
                return mount
            }
            return try await node.engine.create(specification).id
        }
        let id = try await create(
            "cat /a/file /b; echo more >/a/new; ls /etc-copy",
            ["/a": "links/good", "/b": "sub/file", "/etc-copy": "sub/empty"])
        for _ in 1...2 {
            try await node.engine.start(id)
            #expect(try await node.engine.wait(id).code == 0)
        }
        #expect(try await node.output(id) == Array(repeating: "stdout: in sub", count: 4))
        #expect(try Files.readText(volume + "/sub/new") == "more\n")
        let outside = try await create("true", ["/a": "links/root"])
        let missing = try await create("true", ["/a": "later"])
        for id in [outside, missing] {
            await #expect(throws: EngineError.self) { try await node.engine.start(id) }
            #expect(try await node.engine.record(id).state == .created)
        }
        try Files.createDirectories(volume + "/later")
        try await node.engine.start(missing)
        #expect(try await node.engine.wait(missing).code == 0)
        for id in [id, outside, missing] { try await node.engine.remove(id) }
        // No mount is left, and the data is.
        #expect(try !Mounts.below(node.folder.path).contains { $0.contains("/parts/") })
        #expect(Files.exists(volume + "/sub/file"))
        await node.close()
    }
}
