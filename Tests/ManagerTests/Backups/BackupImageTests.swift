import Model
import Platform
import Store
import Testing

@testable import Manager

struct BackupImageTests {
    @Test func filesOfAProjectAreLookedUpForTheBackup() async throws {
        var world = try World(seed: 1, nodes: 1)
        let digest = "sha256:" + String(repeating: "a", count: 64)
        var mount = Mount(type: .image, source: "project-files:1@\(digest)", target: "/www", readOnly: true)
        mount.imageOptions = .init(subpath: "www")
        try world.add("web") { $0.taskTemplate.containerSpec?.mounts = [mount] }
        var asked: [String: Set<String>] = [:]
        _ = await BackupSelection(world.snapshot).images { name, digests in
            asked[name] = digests
            return ImageLookup()
        }
        #expect(asked["project-files:1"] == [digest])
    }
}
