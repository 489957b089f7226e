import DockerAPI
import FoundationEssentials
import Glibc
import Images
import Platform

/// A build from its Dockerfile to the image.
struct ImageBuild: Sendable {
    let node: NodeEngine
    let workplace: BuildWorkplace
    var request: BuildRequest
    let context: BuildContext
    let file: Dockerfile

    /// The graph, once all images are here.
    struct Plan: Sendable {
        var graph: BuildGraph
        var images: [String: BuildBase]
    }

    /// Asks for what the build begins with, by the names in the Dockerfile.
    func plan(_ base: (String) async throws -> BuildBase) async throws -> Plan {
        var images: [String: BuildBase] = [:]
        while true {
            switch try BuildPlanner.plan(file, request.options, images: images.mapValues(\.configuration)) {
            case .ready(let graph): return Plan(graph: graph, images: images)
            case .needs(let names): for name in names.sorted() { images[name] = try await base(name) }
            }
        }
    }

    /// Finds an image, or pulls it.
    ///
    /// - Parameters:
    ///   - progress: is told how far a pull is.
    ///   - say: is told what takes time.
    func image(
        _ name: String, progress: @escaping @Sendable (PullEvent) -> Void = { _ in },
        _ say: (String) async throws -> Void
    ) async throws -> Image {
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
        let cache = workplace.cache
        defer { startThread(named: "build-cache") { cache.trim() } }
        return try await node.images.receiving {
            var images: [String: GraphRun.Layers] = [:]
            for (name, base) in plan.images {
                images[name] = try await base.layers(in: node.images, workplace.cache)
            }
            let surroundings = GraphRun.Surroundings(
                node: node, cache: workplace.cache, context: context.path, workshop: workplace.workshop,
                images: images, settings: request.settings, secrets: request.secrets, agents: request.agents,
                usesCache: request.usesCache)
            let run = GraphRun(plan.graph, file: file.file, surroundings, listener)
            let (layers, steps) = try await run.run()
            let configuration = try await configuration(plan.graph, layers, steps)
            guard let names = try await names(BuildBase(configuration, .layers(layers))) else { return nil }
            let image = try await node.images.recording(.built) {
                try await node.images.make(configuration, layers: layers.map(\.blob), as: names)
            }
            node.tell("build", image)
            for name in names { node.tell("tag", image, name: name.description) }
            return image
        }
    }

    /// The same for the same steps, times included, so that the image has the same ID.
    private func configuration(
        _ graph: BuildGraph, _ layers: GraphRun.Layers, _ steps: [GraphRun.Outcome]
    ) async throws -> ImageConfiguration {
        var image = graph.image
        image.rootFileSystem.diffIDs = layers.map(\.diffID)
        image.created = nil
        var history = image.history ?? []
        let first = history.count - graph.historySteps.count
        for (place, step) in graph.historySteps.enumerated() {
            guard let step else { continue }
            history[first + place].created = steps[step].created
            history[first + place].emptyLayer = steps[step].hasLayer ? nil : true
        }
        image.history = history
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys]
        let text = String(decoding: try encoder.encode(image), as: UTF8.self)
        let (key, cache, content, usesCache) = (
            BuildKey(["image", text]), workplace.cache, node.images.content, request.usesCache
        )
        let created = try await runOnThread(named: "build") {
            if usesCache, let entry = cache.find(key, in: content) { return entry.created }
            let now = WallClock.now().description
            cache.store(.init(layer: nil, created: now, text: "image"), as: [key], from: content)
            return now
        }
        image.created = created
        for place in history.indices.dropFirst(first) where history[place].created == nil {
            history[place].created = created
        }
        image.history = history
        return image
    }
}

/// Where builds work and keep what they may need again.
struct BuildWorkplace: Sendable {
    let cache: BuildCache
    /// Contexts and folders of steps, each for the time of a build.
    let workshop: String

    /// Clears what an earlier daemon has left.
    init(directory: String) {
        cache = BuildCache(directory: directory + "/cache")
        workshop = directory + "/work"
        let cut = ((try? Files.list(directory + "/cache")) ?? []).filter { $0.hasPrefix(BuildCache.removedPrefix) }
        let former =
            ((try? Files.list(workshop)) ?? []).map { "\(directory)/work/\($0)" }
            + cut.map { "\(directory)/cache/\($0)" }
        if !former.isEmpty { startThread(named: "build-clean") { for path in former { StepFolder.clear(path) } } }
    }
}

/// The files that a client has sent for a build.
struct BuildContext: Sendable {
    private let folder: StepFolder

    var path: String { folder.path + "/context" }

    init(in workshop: String) throws {
        folder = try StepFolder(in: workshop)
        try Files.createDirectories(path)
    }

    /// Unpacks what comes in. On a thread of its own.
    func unpack(_ next: @escaping () throws -> [UInt8]) throws {
        try RootDirectory(path: path).unpack(into: try ContainerPath("/"), .init(), next)
        // Clients read the answer when all is sent.
        while try !next().isEmpty {}
    }

    /// Clients always send the Dockerfile and `.dockerignore`. Where that list leaves them out, they are not copied: nor is a Dockerfile
    /// from outside the context, which has a name of its own.
    func removeUnwanted(_ dockerfile: String) throws {
        let root = try RootDirectory(path: path)
        let bytes = try root.contents(of: ".dockerignore", limit: 2 << 20) ?? []
        // Docker's client misreads a list in UTF-16, and has then sent the files that it names.
        _ = try SessionFiles.patterns(bytes)
        // A pattern may be valid for the client only, such as `bin\` on Windows.
        let list = (try? IgnoreList(bytes)) ?? IgnoreList()
        for name in Set([dockerfile, ".dockerignore"]) where list.ignores(name.utf8) || name.hasPrefix(".dockerfile.") {
            let names = FileTree.names(name.utf8)
            guard let last = names.last,
                let parent = try FileTree(path).find(names.dropLast(), O_RDONLY | O_DIRECTORY)
            else { continue }
            _ = unlinkat(parent.rawValue, last, 0)
        }
    }
}
