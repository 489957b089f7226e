import Dockerfile
package import Engine
package import Images
import Platform

/// Builds images from Dockerfiles on this node. A daemon has one builder.
///
/// A build takes two calls, so that a caller can refuse a bad Dockerfile before it begins to report progress:
///
///     let source = try await builder.load(archive: tar, for: request)
///     let result = try await builder.build(source) { print($0) }
package struct ImageBuilder: Sendable {
    /// A build that is ready to start: its settings, its files and its parsed Dockerfile.
    package struct Source: Sendable {
        fileprivate let build: ImageBuild
        /// The folders of the archive, by their sources in `BuildRequest.contexts`.
        fileprivate var folders: [String: BuildContext] = [:]
    }

    /// The result of a successful build.
    package struct Result: Sendable {
        package let image: Image
        /// Problems of the Dockerfile or the request that did not stop the build.
        package let warnings: [String]
    }

    let node: NodeEngine
    let cache: BuildCache
    /// The parent of the temporary folders of builds.
    let scratchDirectory: String

    /// Opens the cache in the engine's data directory, and removes the temporary files of an earlier daemon in the background.
    package init(engine: NodeEngine) {
        let directory = engine.configuration.dataDirectory + "/build"
        node = engine
        cache = BuildCache(directory: directory + "/cache")
        scratchDirectory = directory + "/work"
        let scratch = ((try? Files.list(scratchDirectory)) ?? []).map { "\(directory)/work/\($0)" }
        let leftovers = scratch + cache.interruptedRemovals()
        if !leftovers.isEmpty { startThread(named: "build-clean") { leftovers.forEach(StepFolder.clear) } }
    }

    /// Unpacks a tar archive as the context of a build, and parses its Dockerfile.
    ///
    /// - Throws: `EngineError.invalid` if the Dockerfile is missing or malformed.
    package func load<Pieces: AsyncSequence & Sendable>(
        archive: Pieces, for request: BuildRequest
    ) async throws -> Source where Pieces.Element == [UInt8] {
        let context = try await makeContext()
        try await context.unpack(archive)
        guard let main = request.contexts[""] else { return try await source(in: context, for: request) }
        var folders: [String: BuildContext] = [:]
        for source in Set(request.contexts.values) {
            guard let number = source.after(bytes: "local:").flatMap({ UInt16($0) }) else { continue }
            let folder = try await makeContext()
            try await context.move(folder: number, to: folder)
            folders[source] = folder
        }
        var result = try await source(in: files(of: main, among: folders), for: request)
        result.folders = folders
        return result
    }

    /// Fetches the context of a build from a git repository or a web server, and parses its Dockerfile.
    ///
    /// - Throws: `EngineError.invalid` if the Dockerfile is missing or malformed.
    package func load(url: String, for request: BuildRequest) async throws -> Source {
        let context = try await makeContext()
        try await fetch(url, into: context)
        return try await source(in: context, for: request)
    }

    /// Builds an image, stores it and gives it the requested names. Cancelling the task stops the build.
    ///
    /// - Parameter progress: receives the text that `docker build` prints, in the order of the instructions. If it throws, the build
    ///   stops.
    package nonisolated(nonsending) func build(
        _ source: Source, progress: (String) async throws -> Void
    ) async throws -> Result {
        let build = source.build
        let plan = try await build.plan { name in
            let meaning = build.request.context(named: name) ?? "docker-image://\(name)"
            if let image = meaning.after(bytes: "docker-image://") {
                return BuildBase(try await build.image(String(image), progress))
            }
            return BuildBase(
                BuildPlatform.current.emptyImage, .folder(try await files(of: meaning, among: source.folders)))
        }
        let count = plan.graph.instructions.count
        let output = BuildProgress(
            plan.graph.instructions.enumerated().map { "Step \($0 + 1)/\(count) : \($1.text)\n" })
        let image = try await output.relay(to: progress) {
            try await build.run(plan, output) { _ in build.request.names }
        }
        guard let image else { preconditionFailure("a build that is given names stores its image") }
        return Result(image: image, warnings: plan.graph.warnings)
    }

    /// Creates an empty context.
    func makeContext() async throws -> BuildContext {
        try await runOnThread(named: "build") { try BuildContext(in: scratchDirectory) }
    }

    /// The files of a context: one of the archive's folders, or those at an address.
    private func files(of source: String, among folders: [String: BuildContext]) async throws -> BuildContext {
        if let folder = folders[source] { return folder }
        guard ["http://", "https://", "git://"].contains(where: source.hasPrefix(bytes:)) else {
            throw EngineError(.invalid, "the build context \(source.prefix(200)) is not supported")
        }
        let context = try await makeContext()
        try await fetch(source, into: context)
        return context
    }

    private func source(in context: BuildContext, for request: BuildRequest) async throws -> Source {
        let name = request.dockerfile
        guard let bytes = try await context.takeDockerfile(name) else {
            throw EngineError(.invalid, "Cannot locate specified Dockerfile: \(name.prefix(200))")
        }
        // Clients generate such a name for a Dockerfile from outside the context.
        let shown = name.hasPrefix(".dockerfile.") ? "Dockerfile" : name
        let file: Dockerfile
        do { file = try Dockerfile(bytes, file: shown) } catch { throw EngineError(.invalid, error.description) }
        return Source(build: ImageBuild(builder: self, request: request, context: context, file: file))
    }
}
