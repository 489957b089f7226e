import Access
import DockerAPI
import Dockerfile
import Engine
import Images
import Platform

/// One build: plans the steps of a Dockerfile, runs them and stores the image. `ImageBuilder.build` and BuildKit both use it.
struct ImageBuild: Sendable {
    let builder: ImageBuilder
    var request: BuildRequest
    let context: BuildContext
    let file: Dockerfile

    private var node: NodeEngine { builder.node }

    /// The steps, and the base images that they need.
    struct Plan: Sendable {
        var graph: BuildGraph
        var images: [String: BuildBase]
        var cacheImages: [Image] = []
    }

    /// Plans the steps. `base` resolves each image name of the Dockerfile.
    nonisolated(nonsending) func plan(_ base: (String) async throws -> BuildBase) async throws -> Plan {
        var images: [String: BuildBase] = [:]
        var options = request.options
        options.contextNames = Set(request.contexts.keys)
        while true {
            switch try BuildPlanner.plan(file, options, images: images.mapValues(\.configuration)) {
            case .ready(var graph):
                for (name, base) in images.sorted(by: { $0.key < $1.key }) {
                    let own = Architecture.name(of: base.configuration.architecture)
                    guard !own.isEmpty, own != Architecture.current else { continue }
                    graph.warnings.append(
                        "The image \(name) is for \(own), and this build is for \(Architecture.current)")
                }
                return await findingCacheImages(for: Plan(graph: graph, images: images))
            case .needs(let names): for name in names.sorted() { images[name] = try await base(name) }
            }
        }
    }

    /// Finds an image, or pulls it.
    ///
    /// - Parameters:
    ///   - progress: is told how far a pull is.
    ///   - say: is told what takes time.
    nonisolated(nonsending) func image(
        _ name: String, progress: @escaping @Sendable (PullEvent) -> Void = { _ in },
        _ say: (String) async throws -> Void
    ) async throws -> Image {
        try request.images.checkUse(of: name)
        let reference = try ImageReference(name).withDefaultTag
        if !request.pulls {
            try await node.refreshCopy(named: name)
            do { return try await node.images.image(named: name) } catch let error as ImageError
                where error.code == .notFound
            {}
        }
        try await say("Pulling \(reference)\n")
        return try await node.pull(reference, await request.credentials(for: reference), progress: progress)
    }

    /// Carries out all steps, and makes an image of them.
    ///
    /// - Parameter names: is asked for the image's names once all steps are done, with what they have made. If it answers nil, no image
    ///   is made.
    func run(
        _ plan: Plan, _ listener: any BuildListener,
        names: @Sendable (BuildBase) async throws -> [ImageReference]?
    ) async throws -> Image? {
        // Builds that fail or make no image fill the cache too.
        let cache = builder.cache
        defer { startThread(named: "build-cache") { cache.trim() } }
        return try await node.images.receiving {
            var images: [String: GraphRun.Layers] = [:]
            for (name, base) in plan.images {
                images[name] = try await base.layers(in: node.images, builder.cache)
            }
            let surroundings = GraphRun.Surroundings(
                node: node, cache: builder.cache, context: context.path, scratchDirectory: builder.scratchDirectory,
                images: images, settings: request.settings, secrets: request.secrets, agents: request.agents,
                usesCache: request.usesCache, imported: try await importedSteps(of: plan.cacheImages))
            let run = GraphRun(plan.graph, file: file.file, surroundings, listener)
            let (layers, steps) = try await run.run()
            let configuration = try await configuration(plan, layers, steps)
            guard let names = try await names(BuildBase(configuration, .layers(layers))) else { return nil }
            for name in names { try request.images.checkNaming(name.description) }
            let image = try await node.images.recording(.built) {
                try await node.images.make(configuration, layers: layers.map(\.blob), as: names)
            }
            node.tell("build", image)
            for name in names { node.tell("tag", image, name: name.description) }
            return image
        }
    }

    /// The image's configuration. Cached steps give the same one, times included, so that the image keeps its ID.
    private func configuration(
        _ plan: Plan, _ layers: GraphRun.Layers, _ steps: [GraphRun.Outcome]
    ) async throws -> ImageConfiguration {
        let graph = plan.graph
        var image = graph.image
        image.rootFileSystem.diffIDs = layers.map(\.diffID)
        image.created = nil
        var history = image.history ?? []
        let first = history.count - graph.historySteps.count
        for (place, step) in graph.historySteps.enumerated() {
            guard let step else { continue }
            history[first + place].created = steps[step].created
            history[first + place].cacheKey = steps[step].cacheKey
            history[first + place].emptyLayer = steps[step].hasLayer ? nil : true
        }
        image.history = history
        func dated(_ created: String?) -> ImageConfiguration {
            var result = image
            result.created = created
            for place in history.indices.dropFirst(first) where history[place].created == nil {
                result.history?[place].created = created
            }
            return result
        }
        for earlier in plan.cacheImages.map(\.configuration) {
            if try JSON.encode(dated(earlier.created)) == JSON.encode(earlier) { return earlier }
        }
        // The keys of existing caches were made with escaped slashes.
        let text = String(decoding: try JSON.encode(image).flatMap { $0 == 0x2f ? [0x5c, $0] : [$0] }, as: UTF8.self)
        let (key, cache, content, usesCache) = (
            BuildKey(["image", text]), builder.cache, node.images.content, request.usesCache
        )
        let created = try await runOnThread(named: "build") {
            if usesCache, let entry = cache.find(key, in: content) { return entry.created }
            let now = node.time.wall.description
            cache.store(.init(layer: nil, created: now, text: "image"), as: [key], from: content)
            return now
        }
        return dated(created)
    }
}
