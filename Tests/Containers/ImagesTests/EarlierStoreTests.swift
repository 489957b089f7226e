import CLinux
import ContainerTestSupport
import Foundation
import Glibc
import Platform
import TestSupport
import Testing

@testable import Engine
@testable import Images

/// Image folders as earlier versions wrote them, from the recordings in `Tests/DaemonTests/Golden/hosts`.
@Suite(.enabled(if: Probe.isRoot), .timeLimit(.minutes(15)))
struct EarlierStoreTests {
    private static let recordings =
        Project.root + "/Tests/DaemonTests/Golden/hosts"

    /// Format 1: each layer unpacked for itself, under its own digest.
    @Test("images of format 1 are unpacked anew, and what containers mount stays until they end")
    func formatOne() async throws {
        let folder = try TestFolder()
        defer { folder.remove() }
        let tar = Process()
        tar.executableURL = URL(fileURLWithPath: "/bin/tar")
        tar.arguments = [
            "--xattrs", "--xattrs-include=*", "--numeric-owner", "-C", folder.path, "-xpzf",
            Self.recordings + "/1/host2.tar.gz", "data/images",
        ]
        try tar.run()
        tar.waitUntilExit()
        let directory = folder.path + "/data/images"
        let former = LayerDirectories(base: directory + "/layers", links: ["l/r8yol7iuo34l", "l/lc20cbpu5ay4"])
        let running = ContainerPaths(id: "old", directories: .init(data: folder.path, run: folder.path))
        for path in [running.root, running.upper, running.work] { try Files.createDirectories(path) }
        try await runOnThread(named: "mount") { try OverlayMount.mount(former, paths: running) }

        let store = try ImageStore(directory: directory, time: SystemTime())
        let image = try await store.image(named: "golden:1")
        #expect(image.tags == ["golden:1", "golden:latest"])
        #expect(image.size == 1437)
        // A container that starts before all is done waits for its own image.
        try await withMounted(image, of: store, in: folder.path) { root throws in
            #expect(try Files.readText(root + "/kept/file") == "kept\n")
            #expect(try Files.list(root + "/replaced") == ["new"])
            #expect(!Files.exists(root + "/removed"))
            let file = try FileManager.default.attributesOfItem(atPath: root + "/kept/file")
            #expect(file[.ownerAccountID] as? Int == 33)
            #expect(file[.groupOwnerAccountID] as? Int == 44)
            #expect(file[.posixPermissions] as? Int == 0o4750)
        }
        await store.maintain()
        #expect(try Files.readText(running.root + "/kept/file") == "kept\n")
        #expect(try Files.list(running.root + "/replaced") == ["new"])
        #expect(try Files.list(directory + "/layers/replaced") == ["lc20cbpu5ay4", "r8yol7iuo34l"])
        try Mounts.detach(running.root)
        await store.removeUnnamedContent()
        #expect(try Files.list(directory + "/layers/replaced") == [])
        #expect(try store.layers.list() == image.layerIDs.sorted())

        // It gets a manifest, and is then of the present format.
        let manifest = try await store.manifest(of: "golden:1")
        #expect(manifest.layers.map(\.digest) == image.layers)
        let again = try ImageStore(directory: directory, time: SystemTime())
        #expect(try await again.image(named: "golden@\(manifest.digest)").id == image.id)
        #expect(try Files.readText(directory + "/images.json").contains("\"version\":2"))
    }

    @Test("a newer format is refused with words that say so")
    func newerFormat() async throws {
        try await withStore { store, _ in
            let path = store.content.directory + "/images.json"
            try Files.write(path, Array("{\"images\":[],\"tags\":{},\"version\":3}".utf8))
            let error = #expect(throws: ImageError.self) {
                _ = try ImageStore(directory: store.content.directory, time: SystemTime())
            }
            #expect(error?.code == .unsupported)
            #expect(error?.message.contains("version 3") == true)
        }
    }
}
