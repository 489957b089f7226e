import Model
import Platform
import Store
import Synchronization
import TestSupport
import Testing

@testable import Backups
@testable import ControlAPI
@testable import ManagerTestSupport

struct BackupImageTests {
    private static let digest = "sha256:" + String(repeating: "a", count: 64)
    private static let list = "sha256:" + String(repeating: "b", count: 64)

    @Test func filesOfAProjectAreLookedUpForTheBackup() async throws {
        var world = try World(seed: 1, nodes: 1)
        var mount = Mount(type: .image, source: "project-files:1@\(Self.digest)", target: "/www", readOnly: true)
        mount.imageOptions = .init(subpath: "www")
        try world.add("web") { $0.taskTemplate.containerSpec?.mounts = [mount] }
        let asked = Mutex<[String: Set<String>]>([:])
        _ = await BackupImages(snapshot: world.snapshot) { name, digests in
            asked.withLock { $0[name] = digests }
            return ImageLookup()
        }.all()
        #expect(asked.withLock { $0["project-files:1"] } == [Self.digest])
    }

    @Test func newestBuildIsSavedWithItsNameBeforeItIsDeployed() async throws {
        var world = try World(seed: 1, nodes: 1)
        try world.add("web") { $0.taskTemplate.containerSpec?.image = "web:1@\(Self.digest)" }
        let newer = "sha256:" + String(repeating: "c", count: 64)
        let running = HeldImage(digest: Self.digest, id: "old", names: [], size: 1, storedAt: world.now)
        let named = HeldImage(digest: newer, id: "new", names: ["web:1"], size: 1, storedAt: world.now)
        let images = await BackupImages(snapshot: world.snapshot) { _, _ in
            ImageLookup(named: [ClusterImage(named, nodes: ["a"])], byDigest: [ClusterImage(running, nodes: ["a"])])
        }.all()
        #expect(images.map(\.digest) == [Self.digest, newer])
        #expect(images.map(\.isNamed) == [false, true])
    }

    @Test(arguments: [true, false]) func pulledImageIsSavedOnceItsRegistryLacksIt(isAvailable: Bool) async throws {
        var world = try World(seed: 1, nodes: 1)
        try world.add("web") { $0.taskTemplate.containerSpec?.image = "registry.test/web:1@\(Self.list)" }
        let held = HeldImage(
            digest: Self.digest, origins: ["registry.test/web@\(Self.list)"], id: "id", names: [], size: 1,
            storedAt: world.now)
        var search = BackupImages(snapshot: world.snapshot) { _, _ in
            ImageLookup(byDigest: [ClusterImage(held, nodes: ["node1"])])
        }
        let questions = RegistryQuestions(
            digest: { image, _ in
                guard isAvailable, image == "registry.test/web@\(Self.list)" else {
                    throw RegistryQuestions.Problem("manifest unknown", concernsRegistry: false)
                }
                return Self.list
            }, tags: { _, _ in [] }, variants: { _, _, _ in nil }, creationTime: { _, _ in nil }, fetch: { _, _ in })
        search.registries = (questions, HandClock(world.now))
        let images = await search.all()
        #expect(images.map { [$0.digest, $0.origin] } == (isAvailable ? [] : [[Self.digest, Self.list]]))

        // The next backup wants it too, although its only node is down and no registry is asked.
        var backup = ClusterBackup(id: "earlier", at: world.now)
        backup.images = images
        try world.commit { try $0.put(backup) }
        #expect(await BackupImages(snapshot: world.snapshot) { _, _ in ImageLookup() }.all() == images)
    }
}
