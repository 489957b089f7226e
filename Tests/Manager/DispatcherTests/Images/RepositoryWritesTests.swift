import DockerAPI
import HTTP
import Model
import Platform
import Store
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport

@Suite struct RepositoryWritesTests {
    private let store = Store()
    private let proposer: LocalProposer

    init() { proposer = LocalProposer(store) }

    @discardableResult
    private func apply(_ change: RepositoryChange, at now: Timestamp = start) async throws -> Bool {
        try await store.update(through: proposer, at: now) { try RepositoryWrites.apply(change, to: &$0) }.value
    }

    private static func manifest(_ name: String, lists: [String] = [], subject: String? = nil) -> ManifestSummary {
        var manifest = ManifestSummary(
            digest: name, mediaType: "m", size: 1, blobs: [.init(digest: "layer-" + name, size: 1)], manifests: lists)
        manifest.subject = subject
        return manifest
    }

    private var rows: [String] {
        store.snapshot.all(RepositoryManifest.self).map { "\($0.id) \($0.tags.joined(separator: ","))" }
    }

    @Test func aTagMovesToTheNewestManifest() async throws {
        try await apply(.put(Self.manifest("a"), repository: "app", tag: "1"))
        try await apply(.put(Self.manifest("a"), repository: "app", tag: "latest"))
        try await apply(.put(Self.manifest("a"), repository: "other", tag: "1"))
        try await apply(.put(Self.manifest("b"), repository: "app", tag: "1"))
        #expect(rows == ["app@a latest", "app@b 1", "other@a 1"])
        #expect(store.snapshot.manifest(tagged: "1", in: "app")?.manifest.digest == "b")
        let blobs = store.snapshot.indexed(RepositoryManifest.self, by: RepositoryIndexes.blob, "layer-a")
        #expect(blobs.map(\.id) == ["app@a", "other@a"])
    }

    @Test func tagsAndManifestsAreRemoved() async throws {
        try await apply(.put(Self.manifest("a"), repository: "app", tag: "1"))
        try await apply(.put(Self.manifest("a"), repository: "app", tag: "2"))
        #expect(try await apply(.remove("2", repository: "app")))
        #expect(rows == ["app@a 1"])
        #expect(try await apply(.remove("a", repository: "app")))
        #expect(rows.isEmpty)
        #expect(try await !apply(.remove("a", repository: "app")))
    }

    /// A week after it lost its last tag. What a list or a signature's subject needs stays with it.
    @Test func untaggedManifestIsRemovedAfterAWeek() async throws {
        try await apply(.put(Self.manifest("part"), repository: "app", tag: nil))
        try await apply(.put(Self.manifest("list", lists: ["part"]), repository: "app", tag: "all"))
        try await apply(.put(Self.manifest("signature", subject: "list"), repository: "app", tag: nil))
        try await apply(.put(Self.manifest("old"), repository: "app", tag: "1"))
        try await apply(.put(Self.manifest("new"), repository: "app", tag: "1"))
        let all = rows
        try await apply(.put(Self.manifest("new"), repository: "app", tag: "1"), at: start + .seconds(6 * 86_400))
        #expect(rows == all)
        try await apply(.put(Self.manifest("new"), repository: "app", tag: "1"), at: start + .seconds(8 * 86_400))
        #expect(rows == all.filter { !$0.hasPrefix("app@old") })
        try await apply(.remove("all", repository: "app"), at: start + .seconds(8 * 86_400))
        for day in [16, 17, 18] {
            try await apply(
                .put(Self.manifest("new"), repository: "app", tag: "1"), at: start + .seconds(Int64(day) * 86_400))
        }
        #expect(rows == ["app@new 1"])
    }

    @Test func pushedImageIsKeptOnThreeNodes() {
        var rows: [RepositoryManifest] = []
        for manifest in [Self.manifest("part"), Self.manifest("list", lists: ["part"])] {
            rows.append(RepositoryManifest(manifest, in: "app", at: start))
        }
        let copies = ImageCopies(of: [], pushed: rows)
        var directory = ImageDirectory()
        var held = HeldImage(digest: "list", id: "list", names: [], size: 1, storedAt: start)
        held.manifests = ["part"]
        directory.apply(ImageReport(isWhole: true, images: [held]), from: "a")
        // It runs the image, and has nothing for other platforms.
        directory.apply(
            ImageReport(
                isWhole: true,
                images: [HeldImage(digest: "part", origins: ["app@list"], id: "i", names: [], size: 1, storedAt: start)]
            ),
            from: "b")
        #expect(directory.holders(of: "part") == ["a", "b"])
        let plan = copies.plan(directory, on: ["a", "b", "c", "d"])
        let kept = ServiceImage(digest: "list", name: "app", isPushed: true)
        #expect(plan.values.count { $0 == [kept] } == 3 && plan["a"] == [kept])
    }

    @Test func pushedImageIsKnownBeforeItsNodeReportsIt() {
        var directory = ImageDirectory()
        let ran = HeldImage(digest: "a", origins: ["app@a"], id: "id", names: ["app:1"], size: 1, storedAt: start)
        directory.apply(ImageReport(isWhole: true, images: [ran], coming: ["x"]), from: "n")
        for name in ["a", "list"] {
            let lists = name == "list" ? ["part"] : []
            directory.keep(PushedImages.held(Self.manifest(name, lists: lists), at: start), on: "n")
            #expect(directory.keeps("n", name) && directory.holders(of: name) == ["n"])
        }
        #expect(directory.holders(of: "part") == ["n"] && directory.isComing("x"))
        #expect(directory.images(of: "n")["a"]?.names == ["app:1"])
    }

    @Test func aPushedImageIsFoundByItsPlainName() async throws {
        var manifest = Self.manifest("a")
        manifest.image = "id"
        try await apply(.put(manifest, repository: "team/app", tag: "1"))
        let pushed = PushedImages(store.snapshot, ImageDirectory())
        let found = pushed.adding(to: [], named: "team/app:1")
        #expect(found.map(\.digest) == ["a"] && found.first?.id == "id" && found.first?.origins == [])
        #expect(pushed.adding(to: [], named: "team/app:2").isEmpty)
        let listed = HeldImage(digest: "a", id: "id", names: ["web:1"], size: 1, storedAt: start)
        let named = pushed.adding(to: [ClusterImage(listed, nodes: ["n"])], named: nil)
        #expect(named.first?.names == ["team/app:1", "web:1"])
    }
}
