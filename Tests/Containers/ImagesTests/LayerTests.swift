import CArchive
import CLinux
import ContainerTestSupport
import Foundation
import Glibc
import Platform
import TestSupport
import Testing

@testable import Engine
@testable import Images

/// What containers see of an image whose layers change each other's files.
@Suite(.enabled(if: Probe.isRoot), .timeLimit(.minutes(15)))
struct LayerTests {
    /// Loads an image of these layers and runs `body` with the root that a container gets.
    private func withRoot(of layers: [UInt8]..., body: (String) throws -> Void) async throws {
        try await withStore { store, folder in
            let image = try #require(try await load(store, folder, TarBuilder.image(layers: layers)).first)
            try await withMounted(image, of: store, in: folder, body: body)
        }
    }

    private func status(_ path: String) -> stat {
        var result = stat()
        #expect(lstat(path, &result) == 0, "\(path)")
        return result
    }

    @Test("a layer that an image lists twice is mounted twice")
    func repeatedLayer() async throws {
        let base = layer { $0.add("etc/motd", text: "hello") }
        let directory = layer { $0.add("srv/", type: "5", mode: 0o755) }
        let removal = layer { $0.add("etc/.wh.motd") }
        try await withRoot(of: base, directory, directory, removal, base) { root throws in
            #expect(try Files.readText(root + "/etc/motd") == "hello")
            #expect(Files.isDirectory(root + "/srv"))
        }
    }

    @Test("a layer that omits the parents of its files leaves them as they are")
    func omittedParents() async throws {
        let base = layer { tar in
            tar.add("tmp/", type: "5", mode: 0o1777)
            tar.add("srv/", type: "5", mode: 0o2750, owner: 33)
            tar.add("srv/inner/", type: "5", mode: 0o700, owner: 34)
        }
        let upper = layer { tar in
            tar.add("tmp/file", text: "x")
            tar.add("srv/inner/file", text: "x")
            tar.add("srv/new/file", text: "x")
        }
        try await withRoot(of: base, upper) { root throws in
            #expect(status(root + "/tmp").st_mode & 0o7777 == 0o1777)
            #expect(status(root + "/srv").st_mode & 0o7777 == 0o2750)
            #expect(status(root + "/srv").st_uid == 33)
            #expect(status(root + "/srv/inner").st_mode & 0o7777 == 0o700)
            #expect(status(root + "/srv/inner").st_uid == 34)
            #expect(status(root + "/srv/inner").st_mtim.tv_sec == 1_700_000_000)
            #expect(status(root + "/srv/new").st_mode & 0o7777 == 0o755)
            #expect(status(root + "/srv/new").st_uid == 0)
            #expect(status(root + "/srv/new").st_gid == 0)
        }
    }

    @Test("files below a link of a lower layer land where it leads")
    func linksOfLowerLayers() async throws {
        let base = layer { tar in
            tar.add("run/", type: "5", mode: 0o711)
            tar.add("var/run", type: "2", link: "/run")
            tar.add("usr/bin/sh", text: "shell")
            tar.add("bin", type: "2", link: "./usr/x/../bin")
            tar.add("usr/x/", type: "5", mode: 0o755)
        }
        let upper = layer { tar in
            tar.add("var/run/app/pid", text: "1")
            tar.add("bin/tool", text: "tool")
            tar.add("bin/.wh.sh")
        }
        try await withRoot(of: base, upper) { root throws in
            #expect(status(root + "/var/run").st_mode & S_IFMT == S_IFLNK)
            #expect(try Files.readText(root + "/run/app/pid") == "1")
            #expect(status(root + "/run").st_mode & 0o7777 == 0o711)
            #expect(status(root + "/bin").st_mode & S_IFMT == S_IFLNK)
            #expect(try Files.list(root + "/usr/bin") == ["tool"])
        }
    }

    @Test("a directory of a layer takes the place of a lower link, as the archive says it")
    func directoryOverLink() async throws {
        let base = layer { tar in
            tar.add("target/old", text: "x")
            tar.add("place", type: "2", link: "target")
        }
        let upper = layer { tar in
            tar.add("place/", type: "5", mode: 0o755)
            tar.add("place/new", text: "x")
        }
        try await withRoot(of: base, upper) { root throws in
            #expect(try Files.list(root + "/place") == ["new"])
            #expect(try Files.list(root + "/target") == ["old"])
        }
    }

    /// scenarios.md, Images and registries, 7: `dir/.wh..wh..opq` listed after new files of `dir`.
    @Test(
        "whiteouts hide lower layers only, in whatever order the archive has them",
        arguments: [
            ["file", ".wh.file", ".wh.d", "d/new", "o/new", "o/.wh..wh..opq"],
            [".wh.file", "file", "d/new", ".wh.d", "o/.wh..wh..opq", "o/new"],
            ["o/sub/new", "o/.wh.old", "o/.wh..wh..opq", "o/new", ".wh.d", "d/", "d/new", "file", ".wh.file"],
            ["d/", "d/new", "d/.wh.old", "d/.wh.sub", ".wh.d", ".wh.file", "file", ".wh.o", "o/new", ".wh.none"],
        ])
    func whiteouts(_ members: [String]) async throws {
        let base = layer { tar in
            tar.add("file", text: "old")
            for directory in ["d", "o"] {
                tar.add("\(directory)/", type: "5", mode: 0o700, owner: 7)
                tar.add("\(directory)/old", text: "old")
                tar.add("\(directory)/sub/", type: "5", mode: 0o700, owner: 7)
                tar.add("\(directory)/sub/old", text: "old")
            }
        }
        let upper = layer { tar in
            for member in members {
                if member.hasSuffix("/") {
                    tar.add(member, type: "5", mode: 0o755)
                } else {
                    tar.add(member, text: member.contains(".wh.") ? "" : "new")
                }
            }
        }
        try await withRoot(of: base, upper) { root throws in
            #expect(try Files.readText(root + "/file") == "new")
            #expect(try Files.list(root) == ["d", "file", "o"])
            #expect(try Files.list(root + "/d") == ["new"])
            #expect(status(root + "/d").st_mode & 0o7777 == 0o755)
            #expect(status(root + "/d").st_uid == 0)
            let sub = members.contains("o/sub/new") ? ["sub"] : []
            #expect(try Files.list(root + "/o") == ["new"] + sub)
            if !sub.isEmpty {
                #expect(try Files.list(root + "/o/sub") == ["new"])
                #expect(status(root + "/o/sub").st_uid == 0)
            }
        }
    }

    @Test("an opaque root hides all lower layers")
    func opaqueRoot() async throws {
        let base = layer { tar in
            tar.add("etc/old", text: "old")
            tar.add("old", text: "old")
        }
        let upper = layer { tar in
            tar.add("etc/new", text: "new")
            tar.add(".wh..wh..opq")
        }
        try await withRoot(of: base, upper) { root throws in
            #expect(try Files.list(root) == ["etc"])
            #expect(try Files.list(root + "/etc") == ["new"])
        }
    }

    @Test("a whiteout of what no lower layer has leaves no trace")
    func needlessWhiteouts() async throws {
        let only = layer { tar in
            tar.add("etc/.wh.nothing")
            tar.add("etc/file", text: "x")
            tar.add("etc/.wh..wh..opq")
        }
        try await withRoot(of: only) { root throws in #expect(try Files.list(root + "/etc") == ["file"]) }
    }

    @Test("a hard link to a file of a lower layer is one file with it")
    func hardLinkToLowerLayer() async throws {
        let base = layer { $0.add("bin/tool", content: Array("tool".utf8), mode: 0o4755, owner: 5) }
        let upper = layer { $0.add("usr/tool", type: "1", link: "bin/tool") }
        try await withRoot(of: base, upper) { root throws in
            #expect(try Files.readText(root + "/usr/tool") == "tool")
            #expect(status(root + "/usr/tool").st_ino == status(root + "/bin/tool").st_ino)
            #expect(status(root + "/usr/tool").st_mode & 0o7777 == 0o4755)
            #expect(status(root + "/usr/tool").st_uid == 5)
        }
    }

    @Test("file names are bytes", arguments: [false, true])
    func names(inPax: Bool) async throws {
        let decomposed = Array("cafe\u{301}".utf8)
        let composed = Array("caf\u{e9}".utf8)
        let latin: [UInt8] = Array("latin-".utf8) + [0xE9]
        let removed: [UInt8] = Array("removed-".utf8) + [0xE8]
        func add(_ name: [UInt8], to tar: inout TarBuilder) {
            if inPax { tar.addPax([("path", name)]) }
            tar.add(bytes: inPax ? Array("placeholder".utf8) : name, content: Array("x".utf8))
        }
        let base = layer { tar in
            for name in [composed, decomposed, latin, removed] { add(name, to: &tar) }
        }
        let upper = layer { add(Array(".wh.".utf8) + removed, to: &$0) }
        try await withRoot(of: base, upper) { root throws in
            let directory = try Files.open(root, O_RDONLY | O_DIRECTORY)
            let found = try Files.names(in: directory.rawValue).map { $0.dropLast().map { UInt8(bitPattern: $0) } }
            #expect(Set(found) == [composed, decomposed, latin])
        }
    }

    /// scenarios.md, Images and registries, 13: `/bin/ping` carries `cap_net_raw`; a sparse `/var/log/lastlog` of hundreds of GB.
    @Test("capabilities and holes of files are kept")
    func capabilitiesAndHoles() async throws {
        // struct vfs_cap_data, version 2 with the effective bit: cap_net_raw (13).
        let capability: [UInt8] = [1, 0, 0, 2, 0, 0x20, 0, 0] + [UInt8](repeating: 0, count: 12)
        let base = layer { tar in
            tar.addPax([("SCHILY.xattr.security.capability", capability)])
            tar.add("bin/ping", content: Array("ping".utf8), mode: 0o755, owner: 3)
            tar.addPax([
                ("GNU.sparse.major", Array("1".utf8)), ("GNU.sparse.minor", Array("0".utf8)),
                ("GNU.sparse.name", Array("var/log/lastlog".utf8)), ("GNU.sparse.realsize", Array("300000000000".utf8)),
            ])
            let map = Array("1\n299999999000\n4\n".utf8)
            tar.add("placeholder", content: map + [UInt8](repeating: 0, count: 512 - map.count) + Array("last".utf8))
            tar.add("zeros", content: [UInt8](repeating: 0, count: 1 << 20))
        }
        try await withRoot(of: base) { root throws in
            var value = [UInt8](repeating: 0, count: 64)
            #expect(getxattr(root + "/bin/ping", "security.capability", &value, value.count) == capability.count)
            #expect(Array(value.prefix(capability.count)) == capability)
            let log = status(root + "/var/log/lastlog")
            #expect(log.st_size == 300_000_000_000)
            #expect(log.st_blocks * 512 < 1 << 20)
            let file = try Files.open(root + "/var/log/lastlog", O_RDONLY)
            var text = [UInt8](repeating: 0, count: 4)
            #expect(pread(file.rawValue, &text, 4, 299_999_999_000) == 4)
            #expect(text == Array("last".utf8))
            #expect(status(root + "/zeros").st_size == 1 << 20)
            #expect(status(root + "/zeros").st_blocks == 0)
        }
    }
}
