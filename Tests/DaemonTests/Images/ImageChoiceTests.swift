import Images
import Model
import Platform
import Testing

@testable import Daemon

@Suite struct ImageChoiceTests {
    private static let name = "app:1"
    private static let refusal = ImageError(.denied, "pull access denied")

    private static func held(_ digest: String, at seconds: Int64 = 1, isPulled: Bool = false) -> HeldImage {
        HeldImage(
            digest: digest, origins: isPulled ? ["app@\(digest)"] : [], id: digest, names: [name], size: 1,
            storedAt: Timestamp(seconds: seconds))
    }

    private static func built(_ digest: String, at seconds: Int64 = 1) -> ClusterImage {
        var image = ClusterImage(held(digest), nodes: ["n"])
        image.namedAt = Timestamp(seconds: seconds)
        return image
    }

    private static let pulled = ClusterImage(held("official", isPulled: true), nodes: ["n"])

    private var choice = ImageChoice(name: name)

    @Test mutating func theNewestBuildOfAnotherNodeNeedsNoRegistry() {
        choice.named = [Self.built("new", at: 2), Self.built("old")]
        choice.service.digest = "old"
        #expect(choice.withoutRegistry == .init(digest: "new"))
    }

    @Test mutating func aForcedUpdateDoesNotReturnToAnOlderImageOfThisManager() {
        (choice.own, choice.service.digest) = (Self.held("old"), "new")
        choice.named = [Self.built("new", at: 2), Self.built("old")]
        #expect(choice.withoutRegistry?.digest == "old" && choice.withoutRegistry?.warning?.contains("older") == true)
        choice.isForced = true
        #expect(choice.withoutRegistry?.digest == "new" && choice.withoutRegistry?.warning?.contains("stays") == true)
    }

    @Test(arguments: [true, false])
    mutating func theBuildOfAStackDoesNotHideTheRegistryFromOthers(isOnThisManager: Bool) {
        choice.own = isOnThisManager ? Self.held("theirs") : nil
        (choice.named, choice.others) = ([Self.built("theirs")], [.init(digest: "theirs", isBuilt: true)])
        #expect(choice.withoutRegistry == nil)
        #expect(choice.registryHas("official").digest == "official")
        #expect(choice.registryHas("official").warning?.contains("app:1@theirs") == true)
        #expect(choice.registryFails(Self.refusal, isAnswer: true) == .init(digest: "theirs"))
        #expect(choice.registryFails(Self.refusal, isAnswer: false).warning != nil)
        choice.service.isBuilt = true
        #expect(choice.withoutRegistry == .init(digest: "theirs"))
    }

    @Test(arguments: [true, false])
    mutating func aBuildOnAnotherNodeDoesNotReplaceTheImageOfARegistry(isAnswer: Bool) {
        (choice.named, choice.running, choice.service.digest) = ([Self.built("theirs")], [Self.pulled], "official")
        #expect(choice.withoutRegistry == nil && choice.buildAfterRegistry == nil)
        #expect(choice.registryFails(Self.refusal, isAnswer: isAnswer).digest == "official")
    }

    @Test mutating func aPushedImageReplacesTheImageOfAnotherRegistry() {
        (choice.named, choice.running, choice.service.digest) = ([Self.built("pushed")], [Self.pulled], "official")
        choice.named[0].isPushed = true
        #expect(choice.withoutRegistry?.digest == "pushed" && choice.withoutRegistry?.warning != nil)
    }

    @Test mutating func copiesAloneDoNotMakeAnImageTheRegistrys() {
        (choice.named, choice.running, choice.service.digest) = ([Self.built("new")], [Self.pulled], "official")
        choice.running[0].isCopy = true
        #expect(choice.withoutRegistry == .init(digest: "new"))
    }

    @Test mutating func goingFromABuildToTheRegistryIsWarnedOf() {
        (choice.own, choice.named) = (Self.held("official", isPulled: true), [Self.built("ours"), Self.pulled])
        choice.service.digest = "ours"
        #expect(choice.withoutRegistry == nil)
        #expect(choice.registryHas("official").warning?.contains("It now gets that of its registry") == true)
        choice.service.isBuilt = true
        #expect(choice.withoutRegistry == .init(digest: "ours"))
    }

    @Test mutating func replacingAnImageThatNoConnectedNodeHasIsWarnedOf() {
        (choice.named, choice.service.digest) = ([Self.built("other")], "lost")
        #expect(choice.withoutRegistry?.warning?.hasPrefix("No connected node has") == true)
    }

    @Test mutating func aRestartKeepsTheImageWhileTheRegistryIsAway() {
        (choice.own, choice.service.digest) = (Self.held("earlier", isPulled: true), "official")
        (choice.running, choice.isForced) = ([Self.pulled], true)
        #expect(choice.registryFails(Self.refusal, isAnswer: false).digest == "official")
    }
}
