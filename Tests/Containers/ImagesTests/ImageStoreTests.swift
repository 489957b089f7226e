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

@Suite(.enabled(if: Probe.isRoot), .timeLimit(.minutes(15)))
struct ImageStoreTests {
    @Test("both layouts of docker save, gzipped or not, give the same image", arguments: [false, true])
    func layouts(oci: Bool) async throws {
        try await withStore { store, folder in
            let layer = layer { $0.add("etc/motd", text: "hello") }
            let archive = TarBuilder.image(layers: [layer], oci: oci)
            let images = try await load(store, folder, archive)
            #expect(images.map(\.tags) == [["made:1"]])
            #expect(images[0].size == 5)
            #expect(try Files.readText(root(store, layer) + "/etc/motd") == "hello")
            let zipped = "\(folder)/zipped.tar"
            try Files.write(zipped, archive)
            let gzip = Process()
            gzip.executableURL = URL(fileURLWithPath: "/bin/gzip")
            gzip.arguments = [zipped]
            try gzip.run()
            gzip.waitUntilExit()
            #expect(try await store.load(archive: zipped + ".gz").map(\.image.id) == images.map(\.id))
            // A new store over the same folder knows it.
            let again = try ImageStore(directory: store.content.directory, time: SystemTime())
            #expect(try await again.image(named: "made:1").id == images[0].id)
        }
    }

    @Test("what a layer may hold: links, devices, attributes, owners, whiteouts, opaque directories")
    func layerContent() async throws {
        try await withStore { store, folder in
            let layer = layer { tar in
                tar.add("./", type: "5", mode: 0o755)
                tar.add("usr/bin/", type: "5", mode: 0o755)
                tar.add("usr/bin/tool", content: Array("#!".utf8), mode: 0o4755, owner: 33)
                tar.add("usr/bin/hard", type: "1", link: "usr/bin/tool")
                tar.add("bin", type: "2", link: "usr/bin")
                tar.add("bin/by-link", text: "through a link")
                tar.add("dev/null", type: "3", mode: 0o666, major: 1, minor: 3)
                tar.add("run/pipe", type: "6")
                tar.addPax([("path", "home/\u{fc}mlaut"), ("SCHILY.xattr.user.note", "kept")])
                tar.add("x", text: "unicode")
                tar.addPax([("SCHILY.xattr.trusted.overlay.redirect", "/etc")])
                tar.add("innocent", text: "x")
                tar.add("etc/.wh.passwd")
                tar.add("srv/.wh..wh..opq")
                tar.add("etc/.wh..wh.plnk")
            }
            let lower = ImagesTests.layer { tar in
                tar.add("etc/passwd", text: "root")
                tar.add("srv/old", text: "old")
            }
            _ = try await load(store, folder, TarBuilder.image(layers: [lower, layer]))
            let root = try root(store, lower, layer)
            func status(_ path: String) -> stat {
                var result = stat()
                #expect(lstat(root + "/" + path, &result) == 0, "\(path)")
                return result
            }
            #expect(status("usr/bin/tool").st_mode & 0o7777 == 0o4755)
            #expect(status("usr/bin/tool").st_uid == 33)
            #expect(status("usr/bin/tool").st_mtim.tv_sec == 1_700_000_000)
            #expect(status("usr/bin/hard").st_ino == status("usr/bin/tool").st_ino)
            #expect(try Files.readText(root + "/usr/bin/by-link") == "through a link")
            #expect(status("dev/null").st_rdev == dev_t(cl_makedev(1, 3)))
            #expect(status("etc/passwd").st_rdev == 0)
            #expect(status("etc/passwd").st_mode & 0o170000 == 0o020000)
            #expect(!Files.exists(root + "/etc/.wh..wh.plnk"))
            var value = [CChar](repeating: 0, count: 16)
            #expect(getxattr(root + "/srv", "trusted.overlay.opaque", &value, 16) == 1)
            #expect(getxattr(root + "/home/\u{fc}mlaut", "user.note", &value, 16) == 4)
            #expect(getxattr(root + "/innocent", "trusted.overlay.redirect", &value, 16) == -1)
        }
    }

    @Test("an image may have 500 layers, and one of them twice")
    func manyLayers() async throws {
        try await withStore { store, folder in
            let empty = layer { $0.add("etc/release", text: "first") }
            let layers = (0..<498).map { number in layer { $0.add("etc/release", text: "\(number)") } }
            let images = try await load(store, folder, TarBuilder.image(layers: [empty] + layers + [empty]))
            let paths = ContainerPaths(id: "c", directories: .init(data: folder, run: folder))
            for path in [paths.root, paths.upper, paths.work] { try Files.createDirectories(path) }
            let directories = try await store.mountableLayers(of: images[0])
            let text = try await runOnThread(named: "mount") {
                // Where such a mount is to be seen, no store removes a layer's files, those of other tests neither.
                try ThreadIsolation.unshareMounts()
                try OverlayMount.mount(directories, paths: paths)
                return try Files.readText(paths.root + "/etc/release")
            }
            #expect(text == "first")
            #expect(!Files.exists(paths.lower))
        }
    }

    @Test("nothing leads out of the layer, and nothing is left of what was refused")
    func traversal() async throws {
        let evil: [(String, (inout TarBuilder) -> Void)] = [
            ("dots", { $0.add("../escaped", text: "x") }),
            ("inner dots", { $0.add("a/../../escaped", text: "x") }),
            ("hard link out", { $0.add("link", type: "1", link: "../../../../../etc/passwd") }),
            ("hard link to nothing", { $0.add("link", type: "1", link: "no/such/file") }),
            ("whiteout of dots", { $0.add("a/.wh...") }),
            ("device 0:0", { $0.add("d", type: "3") }),
        ]
        for (name, build) in evil {
            try await withStore { store, folder in
                await #expect(throws: ImageError.self, "\(name)") {
                    _ = try await load(store, folder, TarBuilder.image(layers: [layer(build)]))
                }
                #expect(!Files.exists(folder + "/escaped"), "\(name)")
                let isLeftEmpty = try isEmpty(store)
                #expect(isLeftEmpty, "\(name)")
            }
        }
        try await withStore { store, folder in
            // A symbolic link to the outside is kept as it is, and what is written through it stays inside.
            let layer = layer { tar in
                tar.add("out", type: "2", link: folder)
                tar.add("up", type: "2", link: "../../../../../../..")
                tar.add("up/planted", text: "x")
                tar.add(".\(folder)/", type: "5", mode: 0o755)
                tar.add("out/planted", text: "x")
            }
            _ = try await load(store, folder, TarBuilder.image(layers: [layer]))
            #expect(!Files.exists(folder + "/planted"))
            #expect(!Files.exists("/planted"))
            #expect(Files.exists(try root(store, layer) + "/planted"))
            #expect(Files.exists(try root(store, layer) + folder + "/planted"))
        }
    }

    @Test("damaged archives: a clear error, nothing left")
    func damage() async throws {
        let layer = layer { $0.add("file", content: [UInt8](repeating: 7, count: 4096)) }
        let sound = TarBuilder.image(layers: [layer])
        var noManifest = TarBuilder()
        noManifest.add("something", text: "else")
        var badManifest = TarBuilder()
        badManifest.add("manifest.json", text: "[{]")
        let cases: [(String, [UInt8])] = [
            ("empty", []), ("garbage", (0..<4096).map { UInt8(truncatingIfNeeded: $0 &* 31) }),
            ("truncated", Array(sound.prefix(sound.count / 2))), ("no manifest", noManifest.finished),
            ("bad manifest", badManifest.finished),
            ("wrong diff id", TarBuilder.image(layers: [layer], diffIDs: [String(repeating: "a", count: 64)])),
            ("fewer layers", TarBuilder.image(layers: [], diffIDs: [String(repeating: "a", count: 64)])),
            ("another system", TarBuilder.image(layers: [layer], os: "windows")),
            ("bad tag", TarBuilder.image(layers: [layer], tags: ["Bad Tag"])),
            ("a layer that is no tar", TarBuilder.image(layers: [Array("not a tar at all".utf8)])),
        ]
        for (name, bytes) in cases {
            try await withStore { store, folder in
                await #expect(throws: ImageError.self, "\(name)") { _ = try await load(store, folder, bytes) }
                #expect(await store.list().isEmpty, "\(name)")
                let left = try Files.list(store.content.incoming) + Files.list(store.layers.directory + "/incoming")
                #expect(left.isEmpty, "\(name)")
            }
        }
    }

    @Test("bytes flipped anywhere are refused or harmless, never a crash")
    func mutations() async throws {
        let layer = layer { tar in
            tar.add("dir/", type: "5", mode: 0o755)
            tar.add("dir/file", text: "content")
            tar.add("dir/link", type: "2", link: "file")
        }
        let sound = TarBuilder.image(layers: [layer])
        try await withStore { store, folder in
            var random: UInt64 = 42
            for _ in 0..<150 {
                var bytes = sound
                for _ in 0..<3 {
                    random = random &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
                    bytes[Int(random >> 33) % bytes.count] = UInt8(truncatingIfNeeded: random >> 20)
                }
                _ = try? await load(store, folder, bytes)
            }
            let left = try Files.list(store.content.incoming) + Files.list(store.layers.directory + "/incoming")
            #expect(left.isEmpty)
            let undamaged = try await load(store, folder, sound)
            #expect(undamaged.count == 1)
        }
    }

    @Test("an archive that unpacks to too much is cut off")
    func bomb() async throws {
        var limits = ImageStore.Limits()
        limits.bytes = 100_000
        try await withStore(limits: limits) { store, folder in
            let layer = layer { $0.add("zeros", content: [UInt8](repeating: 0, count: 300_000)) }
            let error = await #expect(throws: ImageError.self) {
                _ = try await load(store, folder, TarBuilder.image(layers: [layer]))
            }
            #expect(error?.code == .tooLarge)
            let isLeftEmpty = try isEmpty(store)
            #expect(isLeftEmpty)
        }
    }

    /// Removed, emptied, cut or with one byte changed: each file of the store in turn.
    @Test("an image that is loaded again is whole, whatever was damaged")
    func loadingMends() async throws {
        try await withStore { store, folder in
            let layer = layer { tar in
                tar.add("etc/", type: "5", mode: 0o755)
                tar.add("etc/motd", text: "hello")
                tar.add("etc/link", type: "2", link: "motd")
            }
            let archive = TarBuilder.image(layers: [layer])
            _ = try await load(store, folder, archive)
            let directory = store.content.directory
            let names = try FileManager.default.subpathsOfDirectory(atPath: directory).filter { name in
                var status = stat()
                return lstat("\(directory)/\(name)", &status) == 0 && status.st_mode & S_IFMT != S_IFDIR
            }
            #expect(names.count >= 9)
            for name in names.sorted() {
                for damage in 0..<4 {
                    let path = "\(directory)/\(name)"
                    let isLink = (try? FileManager.default.destinationOfSymbolicLink(atPath: path)) != nil
                    // Of the copy, what is removed in one round is there again in the next.
                    guard Files.exists(path) || name.hasPrefix("layers/l/") || name.hasPrefix("layers/replaced") else {
                        Issue.record("\(name) was not made again")
                        continue
                    }
                    if damage == 0 || isLink {
                        try Files.unlink(path)
                    } else if Files.exists(path) {
                        var bytes = try Files.read(path)
                        if damage == 1 { bytes = [] }
                        if damage == 2 { bytes.removeLast(bytes.count / 2) }
                        if damage == 3, !bytes.isEmpty { bytes[bytes.count / 2] ^= 1 }
                        try Files.write(path, bytes)
                    }
                    let again = try ImageStore(directory: directory, time: SystemTime())
                    let image = try #require(try await load(again, folder, archive).first)
                    #expect(image.tags == ["made:1"], "\(name) \(damage)")
                    let layers = try again.layers(of: image)
                    #expect(
                        try Files.readText("\(layers.base)/\(layers.links[0])/etc/motd") == "hello", "\(name) \(damage)"
                    )
                    #expect(try await again.image(named: "made:1").id == image.id)
                }
            }
        }
    }

    @Test("names: tags move, short ids are found, the last name takes the image with it")
    func names() async throws {
        try await withStore { store, folder in
            let layer = layer { $0.add("file", text: "x") }
            let image = try await load(store, folder, TarBuilder.image(layers: [layer], tags: ["made:1", "made:2"]))[0]
            #expect(try await store.image(named: "made:2").id == image.id)
            #expect(try await store.image(named: "docker.io/library/made:1").id == image.id)
            #expect(try await store.image(named: String(image.id.hex.prefix(12))).id == image.id)
            #expect(try await store.image(named: image.id.description).id == image.id)
            await #expect(throws: ImageError.self) { _ = try await store.image(named: "made") }
            try await store.tag("made:1", as: ImageReference("made"))
            #expect(try await store.image(named: "made").tags == ["made:1", "made:2", "made:latest"])
            let first = try await store.remove("made:1", force: false) { _ in ["user"] }
            #expect(first == .init(untagged: ["made:1"], deleted: []))
            await #expect(throws: ImageError.self) {
                _ = try await store.remove(String(image.id.hex.prefix(8)), force: false) { _ in [] }
            }
            _ = try await store.remove("made:2", force: false) { _ in [] }
            let error = await #expect(throws: ImageError.self) {
                _ = try await store.remove("made", force: true) { _ in ["abcdef0123456789"] }
            }
            #expect(error?.code == .conflict)
            let last = try await store.remove("made", force: false) { _ in [] }
            #expect(last.deleted.count == 2)
            #expect(await store.list().isEmpty)
            #expect(try isEmpty(store))
            #expect(!store.layers.contains(image.layers[0]))
        }
    }

    @Test("names that are given and taken at the same time are all as told, also after a restart")
    func simultaneousNames() async throws {
        try await withStore { store, folder in
            let bytes = layer { $0.add("a", text: "x") }
            let image = try #require(
                try await load(store, folder, TarBuilder.image(layers: [bytes], tags: ["made:1"])).first)
            try await withThrowingTaskGroup(of: Void.self) { group in
                for number in 0..<40 {
                    group.addTask {
                        let name = "made:n\(number)"
                        try await store.tag("made:1", as: ImageReference(name))
                        if number.isMultiple(of: 2) { _ = try await store.remove(name, force: false) { _ in [] } }
                    }
                }
                try await group.waitForAll()
            }
            let names = Set((0..<20).map { "made:n\($0 * 2 + 1)" } + ["made:1"])
            #expect(Set(try await store.image(named: image.id.description).tags) == names)
            let again = try ImageStore(directory: folder + "/store", time: SystemTime())
            #expect(Set(try await again.image(named: image.id.description).tags) == names)
        }
    }

    @Test("a root file system becomes an image")
    func imports() async throws {
        try await withStore { store, folder in
            let path = folder + "/root.tar"
            try Files.write(path, layer { $0.add("bin/sh", text: "shell") })
            var execution = ImageConfiguration.Execution()
            execution.command = ["sh"]
            let image = try await store.importRootFileSystem(
                path, reference: ImageReference("mine"), execution: execution, message: "made")
            #expect(image.tags == ["mine:latest"])
            #expect(image.configuration.execution?.command == ["sh"])
            #expect(image.configuration.history?.map(\.comment) == ["made"])
        }
    }
}

struct ImageReferenceTests {
    @Test(
        arguments: [
            ("busybox", "docker.io", "library/busybox", nil, "busybox"),
            ("bb:1", "docker.io", "library/bb", "1", "bb:1"),
            ("docker.io/library/bb:1", "docker.io", "library/bb", "1", "bb:1"),
            ("index.docker.io/a/b", "docker.io", "a/b", nil, "a/b"),
            ("localhost:5000/x/y:tag", "localhost:5000", "x/y", "tag", "localhost:5000/x/y:tag"),
            ("ghcr.io/o/r_e__p-o--x.y:v1.2-3_4", "ghcr.io", "o/r_e__p-o--x.y", "v1.2-3_4", nil),
        ] as [(String, String, String, String?, String?)])
    func parses(_ text: String, _ domain: String, _ path: String, _ tag: String?, _ shown: String?) throws {
        let reference = try ImageReference(text)
        #expect(reference.domain == domain)
        #expect(reference.path == path)
        #expect(reference.tag == tag)
        if let shown { #expect(reference.description == shown) }
    }

    @Test(arguments: [
        "", ":1", "UPPER", "a//b", "-a", "a-", "a..b", "a___b", "a:", "a:b c", "a@sha256:12", "a:1@md5:00",
        "a:" + String(repeating: "x", count: 129),
        String(repeating: "a", count: 300), "ho_st.x/a", "host:99999/a",
    ])
    func refuses(_ text: String) {
        #expect(throws: ImageError.self) { _ = try ImageReference(text) }
    }
}
