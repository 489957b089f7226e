import APIClient
import Model
import Platform
import Testing

@testable import Compose
@testable import Stacks

@Suite struct PromotionTests {
    private static let file = """
        services:
          web: {build: ., image: NAME-web, environment: {STACK: NAME}}
          cron: {image: NAME-web}
          db: {image: "postgres:17"}
        """
    private static let record = #"{"Variables": {"API": ""}, "ReadsAll": false, "ChangedForStaging": false}"#

    private func stack(_ name: String, _ text: String = file) throws -> Stack {
        let bytes = Array(text.replacing("NAME", with: name).utf8)
        let sources = ProjectSources(
            folder: "/work", variable: { _ in nil }, read: { path, _ in path.hasSuffix(".yaml") ? bytes : nil })
        return try Stack(
            name, of: try Project(.init(files: ["compose.yaml"], name: name), from: sources), from: sources)
    }

    /// The services of a stack as they run. All images have a digest of this digit.
    private func running(_ stack: Stack, digit: Character, record: String? = record) -> [ServiceSpec] {
        stack.services.map { service in
            var spec = service.spec
            spec.taskTemplate.containerSpec?.image = "\(service.spec.pinnedImage.familiarName)@\(digest(digit))"
            if spec.labels?[Label.built.name] != nil { spec.labels?[Label.stagingBuild.name] = record }
            return spec
        }
    }

    private func digest(_ digit: Character) -> String { "sha256:" + String(repeating: digit, count: 64) }

    private func promotion(from text: String = file, record: String? = record, skipping: Set<String> = []) throws
        -> Promotion
    {
        try Promotion(
            from: running(try stack("copy", text), digit: "2", record: record),
            to: running(try stack("shop"), digit: "1"),
            skipping: skipping)
    }

    private func refusal(_ body: () throws -> some Any) -> String {
        do { _ = try body() } catch { return "\(error)" }
        return "accepted"
    }

    @Test func productionGetsTheDigestsAndKeepsItsNamesAndSettings() throws {
        let production = try stack("shop")
        var release = ReleaseSpec(production, prunes: false)
        let present = running(production, digit: "1").map { Service(id: $0.name ?? "", createdAt: .zero, spec: $0) }
        try promotion(from: Self.file.replacing(":17", with: ":17.2")).apply(to: &release, over: present)
        #expect(release.images["shop_web"]?.name == "shop-web:latest@\(digest("2"))")
        #expect(release.images["shop_db"]?.name == "postgres:17.2@\(digest("2"))")
        #expect(release.stack.services[0].spec.taskTemplate.containerSpec?.env == ["STACK=shop"])
    }

    @Test func serviceThatStagingLacksFollowsTheBuildThatItShares() throws {
        let result = try promotion(from: "services: {web: {build: ., image: NAME-web}, mail: {image: mailpit}}")
        #expect(result.digests == ["shop_web": digest("2"), "shop_cron": digest("2")])
        #expect(result.notes.map { $0.cut(byte: " ").before } == ["shop_db", "copy_mail"])
    }

    @Test func otherProgramUnderTheSameNameIsRefusedUnlessItIsSkipped() throws {
        let text = Self.file.replacing("postgres:17", with: "mysql:9")
        #expect(refusal { try promotion(from: text) }.contains("no version of postgres:17"))
        #expect(try promotion(from: text, skipping: ["db"]).digests.keys.sorted() == ["shop_cron", "shop_web"])
        #expect(refusal { try promotion(skipping: ["cron"]) }.contains("share one build"))
        #expect(refusal { try promotion(skipping: ["dv"]) }.contains("no service dv"))
    }

    @Test func differingBuildVariableIsRefusedUnlessItIsIgnored() throws {
        let result = try promotion()
        #expect(refusal { try result.checkBuilds(against: ["API": "x"], ignoring: []) }.contains("has used API"))
        #expect(refusal { try result.checkBuilds(against: ["API": "x"], ignoring: ["API"]) } == "accepted")
    }

    @Test func buildWithoutAValidRecordIsRefused() throws {
        let cut = (0..<Self.record.count).map { String(Self.record.prefix($0)) }
        for label in [nil] + cut.map(Optional.some) {
            #expect(
                refusal { try promotion(record: label).checkBuilds(against: [:], ignoring: []) }.contains("unknown"))
        }
    }
}
