import DockerAPI
import Model
import Platform
import Testing

@testable import Dispatcher

/// What a name means on the leader while the node that gave it comes and goes.
@Suite struct ImageNamingTests {
    private static let name = "app:1"
    private static let naming = ImageNaming(nodeID: "builder", time: Timestamp(seconds: 20))
    private var directory = ImageDirectory()

    private static func built(_ digest: String, at seconds: Int64, names: [String] = [name]) -> HeldImage {
        HeldImage(digest: digest, id: digest, names: names, size: 1, storedAt: Timestamp(seconds: seconds))
    }

    init() {
        var copy = HeldImage(
            digest: "ours", origins: ["app@ours"], id: "ours", names: [], size: 1, storedAt: Timestamp(seconds: 99))
        (copy.serviceNames, copy.isCopy) = ([Self.name: Self.naming], true)
        report([copy], from: "worker")
        report([Self.built("ours", at: 20)], from: "builder")
        report([Self.built("stale", at: 10)], from: "other")
    }

    private mutating func report(_ images: [HeldImage], from node: String) {
        directory.apply(ImageReport(isWhole: true, images: images), from: node)
    }

    @Test mutating func copiesKeepTheNameWhileItsNodeIsDown() {
        directory.forget("builder")
        #expect(directory.all(named: Self.name).map(\.digest) == ["ours", "stale"])
        #expect(directory.all(named: Self.name).first?.isMade(as: Self.name) == true)
        #expect(directory.naming(of: "ours", as: Self.name) == Self.naming)
    }

    @Test mutating func theListOfAllImagesNamesTheLastBuildOfANodeThatIsDown() {
        var earlier = Self.built("earlier", at: 99, names: [])
        earlier.serviceNames = [Self.name: ImageNaming(nodeID: "builder", time: Timestamp(seconds: 15))]
        report([earlier], from: "second worker")
        let named = { (directory: ImageDirectory) in directory.all().filter { $0.names == [Self.name] }.map(\.digest) }
        #expect(named(directory) == ["ours", "stale"])
        directory.forget("builder")
        #expect(named(directory) == ["ours", "stale"])
        report([], from: "builder")
        #expect(named(directory) == ["stale"])
    }

    @Test mutating func aLaterBuildWinsOverACopyThatWasStoredAfterIt() {
        report([Self.built("ours", at: 20, names: []), Self.built("next", at: 30)], from: "builder")
        #expect(directory.all(named: Self.name).map(\.digest) == ["next", "ours", "stale"])
    }

    @Test mutating func taggingAnOldImageMakesItTheNewest() {
        var image = Self.built("stale", at: 10)
        image.taggedAt = [Self.name: Timestamp(seconds: 40)]
        report([image], from: "other")
        #expect(directory.digest(of: Self.name) == "stale")
    }

    @Test mutating func removingTheNameOnItsNodeTakesItFromTheCopies() {
        directory.apply(ImageReport(isWhole: false, removed: ["ours"]), from: "builder")
        #expect(directory.all(named: Self.name).map(\.digest) == ["stale"])
        #expect(directory.all(withDigests: ["ours"]).map { $0.isPulled(as: Self.name) } == [false])
    }

    @Test mutating func newestBuildStaysStoredWhileItsNodeIsDown() {
        report([Self.built("next", at: 30), Self.built("alone", at: 30, names: ["other:1"])], from: "builder")
        let stored = directory.newestBuilds(after: []) { $0 }
        #expect(stored.map(\.digest) == ["next"])
        directory.forget("builder")
        let whileDown = directory.newestBuilds(after: stored) { $0 }
        let afterRemoval = directory.newestBuilds(after: stored) { $0 == "builder" ? nil : $0 }
        #expect(whileDown == stored && afterRemoval.isEmpty)
        report([Self.built("later", at: 40)], from: "other")
        let afterBuild = directory.newestBuilds(after: stored) { $0 }
        #expect(afterBuild.map(\.digest) == ["later"])
    }
}
