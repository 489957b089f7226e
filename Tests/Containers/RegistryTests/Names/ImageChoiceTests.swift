import Images
import Model
import Platform
import Testing

@testable import Registry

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

    @Test mutating func restartKeepsAPromotedImageAlthoughItsNameStandsForAnOlderBuild() {
        choice.named = [Self.built("older")]
        choice.current = "promoted"
        choice.isBuiltByStack = true
        choice.isStagingBuild = true
        #expect(choice.withoutRegistry?.digest == "promoted")
        choice.own = Self.held("rebuilt", at: 2)
        choice.isJustBuilt = true
        #expect(choice.withoutRegistry?.digest == "rebuilt")
    }

    @Test mutating func theNewestBuildOfAnotherNodeNeedsNoRegistry() {
        choice.named = [Self.built("new", at: 2), Self.built("old")]
        choice.current = "old"
        #expect(choice.withoutRegistry == .init(digest: "new"))
    }

    @Test(arguments: [true, false], [nil, "old", "new"] as [String?])
    mutating func theNewestBuildWinsOverAnOlderOneOfThisManager(isBuiltByStack: Bool, current: String?) {
        (choice.own, choice.current, choice.isBuiltByStack) = (Self.held("old"), current, isBuiltByStack)
        choice.named = [Self.built("new", at: 2), Self.built("old")]
        let outcome = choice.withoutRegistry ?? choice.registryFails(Self.refusal)
        #expect(outcome.digest == "new")
        #expect(outcome.warning?.hasSuffix("use app:1@old") == (current == "new" ? nil : true))
    }

    @Test(arguments: [("arm64", "list"), ("later", "later")])
    mutating func imageOfSeveralArchitecturesIsReplacedOnlyByAnotherBuild(newest: String, expected: String) {
        var list = Self.built("list")
        list.parts = ["amd64", "arm64"]
        (choice.named, choice.running) = ([Self.built(newest, at: 2), Self.built("amd64")], [list])
        (choice.current, choice.isBuiltByStack) = ("list", true)
        #expect(choice.withoutRegistry?.digest == expected)
    }

    @Test mutating func aBuildThatTheLeaderHasNotHeardOfYetIsTheNewest() {
        (choice.own, choice.named, choice.current) = (Self.held("new", at: 2), [Self.built("old")], "old")
        #expect(choice.withoutRegistry == .init(digest: "new"))
    }

    @Test mutating func theBuildOfThisDeploymentWinsOverANodeWhoseClockIsAhead() {
        (choice.own, choice.named, choice.current) = (Self.held("new"), [Self.built("old", at: 600)], "old")
        (choice.isBuiltByStack, choice.isJustBuilt) = (true, true)
        #expect(choice.withoutRegistry == .init(digest: "new"))
    }

    @Test(arguments: [true, false], [[], ["theirs"]] as [[String]])
    mutating func aStacksBuildDoesNotHideTheRegistryFromOtherServices(isOnThisManager: Bool, others: [String]) {
        choice.own = isOnThisManager ? Self.held("theirs") : nil
        (choice.named, choice.others) = ([Self.built("theirs")], others)
        choice.isBuiltForOthers = true
        #expect(choice.withoutRegistry == nil)
        #expect(choice.registryHas("official").digest == "official")
        #expect(choice.registryHas("official").warning?.contains("app:1@theirs") == true)
        choice.isBuiltByStack = true
        #expect(choice.withoutRegistry == .init(digest: "theirs"))
    }

    @Test mutating func aStackDoesNotReturnToAnOlderBuildAfterItsLastOneWasPushed() {
        (choice.own, choice.named, choice.isBuiltByStack) = (Self.held("old"), [Self.pulled, Self.built("old")], true)
        #expect(choice.withoutRegistry == nil && choice.registryFails(Self.refusal).digest == "official")
    }

    @Test mutating func aRegistryThatTheClusterHasNotUsedDoesNotReplaceABuildByHand() {
        choice.named = [Self.built("ours")]
        let outcome = choice.registryHas("strangers")
        #expect(outcome.digest == "ours" && outcome.warning?.hasSuffix("use app:1@strangers") == true)
    }

    @Test(arguments: [true, false])
    mutating func aBuildHidesNothingIfItIsAStacksOrTheNameWasPulled(isOfStack: Bool) {
        choice.own = Self.held("theirs", at: 999)
        choice.named = [Self.built("theirs", at: 999)] + (isOfStack ? [] : [Self.pulled])
        choice.isBuiltForOthers = isOfStack
        #expect(choice.withoutRegistry == nil && choice.registryHas("official").digest == "official")
    }

    @Test mutating func aBuildRunsIfTheRegistryProvidesNoImage() {
        choice.named = [Self.built("ours")]
        #expect(choice.registryFails(Self.refusal) == .init(digest: "ours"))
        #expect(choice.registryFails(ImageError(.unavailable, "no network")) == .init(digest: "ours"))
        let late = choice.registryFails(SilentRegistries.Timeout(domain: "docker.io", limit: .seconds(4)))
        #expect(late.digest == "ours" && late.warning?.hasPrefix("docker.io does not respond") == true)
        var busy = ImageError(.unavailable, "HTTP status 429")
        busy.isRegistryBusy = true
        #expect(choice.registryFails(busy).warning?.hasPrefix("HTTP status 429, so") == true)
    }

    @Test(arguments: [true, false])
    mutating func aBuildDoesNotReplaceAPulledImageWhileTheRegistryFails(isRunning: Bool) {
        choice.named = [Self.built("theirs")] + (isRunning ? [] : [Self.pulled])
        if isRunning { (choice.running, choice.current) = ([Self.pulled], "official") }
        #expect(choice.withoutRegistry == nil && choice.buildAfterRegistry == nil)
        let outcome = choice.registryFails(Self.refusal)
        #expect(outcome.digest == "official" && outcome.warning?.hasSuffix("use app:1@theirs") == true)
    }

    @Test mutating func aPullBeforeTheBuildDoesNotMoveAServiceToTheRegistry() {
        (choice.own, choice.current) = (Self.held("official", isPulled: true), "ours")
        choice.named = [Self.built("ours", at: 2), Self.pulled]
        #expect(choice.withoutRegistry == .init(digest: "ours"))
    }

    @Test mutating func aPushedImageReplacesTheImageOfAnotherRegistry() {
        (choice.named, choice.running, choice.current) = ([Self.built("pushed")], [Self.pulled], "official")
        choice.named[0].isPushed = true
        #expect(choice.withoutRegistry?.digest == "pushed" && choice.withoutRegistry?.warning != nil)
    }

    @Test mutating func copiesAloneDoNotMakeAnImageTheRegistrys() {
        (choice.named, choice.running, choice.current) = ([Self.built("new")], [Self.pulled], "official")
        choice.running[0].isCopy = true
        #expect(choice.registryFails(Self.refusal) == .init(digest: "new"))
    }

    @Test mutating func goingFromABuildToTheRegistryIsWarnedOf() {
        (choice.own, choice.named) = (Self.held("official", at: 2, isPulled: true), [Self.built("ours"), Self.pulled])
        choice.current = "ours"
        #expect(choice.withoutRegistry == nil)
        #expect(choice.registryHas("official").warning?.contains("It now gets that of its registry") == true)
        choice.isBuiltByStack = true
        #expect(choice.withoutRegistry == .init(digest: "ours"))
    }

    @Test mutating func replacingAnImageThatNoConnectedNodeHasIsWarnedOf() {
        (choice.named, choice.current) = ([Self.built("other")], "lost")
        #expect(choice.registryFails(Self.refusal).warning?.hasPrefix("No connected node has") == true)
    }

    @Test mutating func aRestartKeepsTheImageWhileTheRegistryIsAway() {
        (choice.own, choice.current) = (Self.held("earlier", isPulled: true), "official")
        (choice.running, choice.isForced) = ([Self.pulled], true)
        #expect(choice.registryFails(Self.refusal).digest == "official")
    }

    @Test mutating func newServiceIsRefusedAnOlderBuildThanThatOfANodeThatIsDown() throws {
        choice.named = [Self.built("old")]
        choice.absent = NewestBuild(
            of: Self.name, digest: "new", nodeID: "n2", hostname: "host2", namedAt: Timestamp(seconds: 2))
        let refusing = choice
        #expect(throws: (any Error).self) { try refusing.refuseOlderBuild("old") }
        try choice.refuseOlderBuild("official")
        choice.current = "old"
        try choice.refuseOlderBuild("old")
        choice.current = nil
        choice.own = Self.held("later", at: 3)
        try choice.refuseOlderBuild("later")
    }
}
