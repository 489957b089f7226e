import Compose
import Testing

@testable import Stacks

/// The story `build-images` builds with such contexts.
@Suite struct AdditionalContextsTests: PushedFiles {
    private func files(_ contexts: String) -> [String: String] {
        let compose = """
            services:
              web: {build: {context: web, additional_contexts: \(contexts)}}
              base: {build: web}
              db: {image: db}
            """
        return ["compose.yaml": compose, "web/Dockerfile": "FROM a", "shared/file": ""]
    }

    @Test(arguments: ["{a: shared, b: 'docker-image://b:1'}", "[a=./shared, 'b=docker-image://b:1']"])
    func folderIsRelativeToTheComposeFile(contexts: String) throws {
        let build = try #require(try project(files(contexts)).stack.services.first?.build)
        #expect(build.contexts == ["a": "\(build.context.dropLast(3))shared", "b": "docker-image://b:1"])
    }

    @Test(arguments: [(false, "shop-base"), (true, "pr-base")])
    func serviceIsBuiltFirstAndStandsForItsImage(isPreview: Bool, image: String) throws {
        let builds = try project(files("{a: 'service:base'}"), isPreview: isPreview).stack.orderedBuilds
        #expect(builds.map(\.key) == ["base", "web"])
        #expect(builds.last?.build.contexts == ["a": "docker-image://\(image)"])
    }

    @Test(arguments: ["web", "db", "missing"])
    func serviceThatCannotBeBuiltFirstIsRefused(name: String) throws {
        let builds = try project(files("{a: 'service:\(name)'}")).stack.orderedBuilds
        #expect(throws: ComposeError.self) { try builds.last?.build.checkContexts() }
    }

    @Test(arguments: ["..", "/", "shared/../..", "missing", "https://git.test/a.git", "oci-layout://shared"])
    func pushCannotUseFilesOutsideOfItsCommit(source: String) {
        #expect(refusal(files("{a: '\(source)'}")).contains("the additional context a must be"))
    }

    @Test func nameCannotContainASource() {
        #expect(refusal(files("{'a=b': shared}")).contains("'a=b' is not a name"))
    }
}
