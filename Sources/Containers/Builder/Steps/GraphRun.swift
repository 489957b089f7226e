import Engine
import Glibc
import Images
import Platform
import Synchronization

/// Runs the steps of a graph, each as soon as its inputs are ready. Steps that are in the cache are skipped.
final class GraphRun: Sendable {
    typealias Layers = [ImageStore.StepLayer]

    /// Objects that all steps share.
    struct Surroundings: Sendable {
        var node: NodeEngine
        var cache: BuildCache
        /// The folder of what the client has sent.
        var context: String
        /// Where folders of steps are made.
        var scratchDirectory: String
        /// Of the images that the graph names.
        var images: [String: Layers]
        /// Of containers.
        var settings = HostSettings()
        var secrets: [String: [UInt8]] = [:]
        /// Nil if the client can lend none.
        var agents: (any BuildAgents)?
        var usesCache = true
        /// The steps of the images of `--cache-from`, by their keys. Other builds do not trust them, so they stay out of `cache`.
        var imported: [String: BuildCache.Entry] = [:]
    }

    /// The result of a step.
    struct Outcome: Sendable {
        var layers: Layers
        /// Whether the last of them is its own.
        var hasLayer: Bool
        var created: String
        /// Identifies the result in the keys of later steps.
        var identity: BuildKey
        var cacheKey: String?
    }

    /// Steps that run at the same time.
    private static let width = max(2, min(8, sysconf(Int32(_SC_NPROCESSORS_ONLN))))

    private let graph: BuildGraph
    private let file: String
    private let surroundings: Surroundings
    private let listener: any BuildListener
    private let outcomes: [Promise<Result<Outcome, any Error>>]
    private let gate = Gate(width: GraphRun.width)

    private var node: NodeEngine { surroundings.node }

    /// - Parameter file: what errors call the Dockerfile.
    init(_ graph: BuildGraph, file: String, _ surroundings: Surroundings, _ listener: any BuildListener) {
        self.graph = graph
        self.file = file
        self.surroundings = surroundings
        self.listener = listener
        outcomes = graph.steps.map { _ in Promise() }
    }

    /// Answers the layers of the image, and what each step has made. Call it within `ImageStore.receiving`.
    func run() async throws -> (layers: Layers, steps: [Outcome]) {
        for (number, instruction) in graph.instructions.enumerated() where instruction.step == nil {
            listener.finish(number)
        }
        try await withThrowingTaskGroup(of: Void.self) { group in
            for number in graph.steps.indices { group.addTask { try await self.run(number) } }
            try await group.waitForAll()
        }
        var steps: [Outcome] = []
        for outcome in outcomes { steps.append(try await outcome.value.get()) }
        return (try await layers(of: graph.result), steps)
    }

    private func run(_ number: Int) async throws {
        let step = graph.steps[number]
        let result: Result<Outcome, any Error>
        do {
            result = .success(try await perform(step))
            listener.finish(step.instruction)
        } catch {
            // That of another step, or nobody wants it any more.
            if !(error is BuildFailure), !(error is CancellationError), !Task.isCancelled {
                let failure = BuildFailure(error, file, line: graph.instructions[step.instruction].line)
                listener.fail(step.instruction, failure)
                result = .failure(failure)
            } else {
                result = .failure(error)
            }
        }
        outcomes[number].resolve(result)
        _ = try result.get()
    }

    private func layers(of files: BuildGraph.Files) async throws -> Layers {
        switch files {
        case .scratch, .context: []
        case .step(let number): try await outcomes[number].value.get().layers
        case .image(let name):
            if let layers = surroundings.images[name] {
                layers
            } else {
                throw EngineError(.notFound, "No such image: \(name)")
            }
        }
    }

    private func identity(of files: BuildGraph.Files) async throws -> BuildKey {
        if case .step(let number) = files { return try await outcomes[number].value.get().identity }
        return BuildKey(["layers"] + (try await layers(of: files)).map(\.diffID.hex))
    }

    // MARK: One step

    private func perform(_ step: BuildGraph.Step) async throws -> Outcome {
        var inputs: [BuildGraph.Files: Layers] = [:]
        for files in step.inputs { inputs[files] = try await layers(of: files) }
        // A linked layer needs nothing of those below, except to stand on them.
        let base = try await layers(of: step.base)
        inputs[step.base] = base
        await gate.enter()
        defer { gate.leave() }
        try Task.checkCancellation()
        listener.begin(step.instruction)
        let folder = try StepFolder(in: surroundings.scratchDirectory)
        let remote = RemoteSources(node, in: folder)
        let previous = try await identity(of: step.base)
        var keys: [BuildKey] = []
        for identify in [inputsByIdentity, inputsByContent] {
            guard let read = try await identify(step, inputs, folder, remote) else { continue }
            let key = BuildKey(step.action, after: previous, reading: read)
            keys.append(key)
            guard let entry = try await find(key) else { continue }
            await listener.foundInCache(step.instruction)
            return Self.outcome(of: step, entry, on: base, previous, keys)
        }
        let layer = try await make(step, base, inputs, folder, remote)
        let created = node.time.wall.description
        let entry = BuildCache.Entry(
            layer: layer, created: created, text: String(graph.instructions[step.instruction].text.prefix(200)),
            key: keys.last?.text)
        let (cache, content, settled) = (surroundings.cache, node.images.content, keys)
        try await runOnThread(named: "build") { cache.store(entry, as: settled, from: content) }
        return Self.outcome(of: step, entry, on: base, previous, keys)
    }

    private static func outcome(
        of step: BuildGraph.Step, _ entry: BuildCache.Entry, on base: Layers, _ previous: BuildKey, _ keys: [BuildKey]
    ) -> Outcome {
        var parts = [previous.text, entry.layer?.diffID.hex ?? ""]
        // A command also has effects outside its layer, such as in a cache mount. If it changes, the later steps run again.
        if case .run = step.action { parts += keys.map(\.text) }
        return Outcome(
            layers: base + (entry.layer.map { [$0] } ?? []), hasLayer: entry.layer != nil, created: entry.created,
            identity: BuildKey(parts), cacheKey: entry.key)
    }

    private func make(
        _ step: BuildGraph.Step, _ base: Layers, _ inputs: [BuildGraph.Files: Layers], _ folder: StepFolder,
        _ remote: RemoteSources
    ) async throws -> ImageStore.StepLayer? {
        let (content, limit) = (node.images.content, node.images.uploadLimit)
        switch step.action {
        case .run(let action): return try await run(action, step.instruction, base, inputs, folder)
        case .copy(let action):
            let work = try await copyStep(action, base, inputs, folder, try await remote.files(of: action))
            return try await runOnThread(named: "build") { try work.run(storingIn: content, limit: limit) }
        case .makeDirectory(let path, let owner):
            let lower = try await node.images.mountable(base)
            return try await runOnThread(named: "build") {
                try ThreadIsolation.unshareMounts()
                let root = TemporaryRoot(lower, in: folder.path)
                try root.mount()
                let user = try root.owner(owner)
                _ = try FileTree(root.path).directory(
                    FileTree.names(path.utf8)[...], owner: user)
                return try content.storeLayer(root.upper, over: lower, limit: limit, subject: "the layer")
            }
        }
    }

    private func copyStep(
        _ action: CopyAction, _ base: Layers, _ inputs: [BuildGraph.Files: Layers], _ folder: StepFolder,
        _ remote: [CopyAction.Source: RemoteSources.Found]
    ) async throws -> CopyStep {
        var sources: [BuildGraph.Files: LayerDirectories?] = [:]
        for files in Set(action.sources.compactMap(\.files)) where files != .context {
            sources.updateValue(try await node.images.mountable(inputs[files] ?? []), forKey: files)
        }
        return CopyStep(
            action: action, context: surroundings.context, folder: folder, sources: sources, remote: remote,
            base: try await node.images.mountable(base))
    }

    // MARK: Keys

    private func find(_ key: BuildKey) async throws -> BuildCache.Entry? {
        guard surroundings.usesCache else { return nil }
        if let entry = surroundings.imported[key.text] { return entry }
        let (cache, content) = (surroundings.cache, node.images.content)
        return try await runOnThread(named: "build") { cache.find(key, in: content) }
    }

    /// Identifies a step's inputs without reading the files of any stage. Nil for a copy from the context or from a server.
    private func inputsByIdentity(
        _ step: BuildGraph.Step, _ inputs: [BuildGraph.Files: Layers], _ folder: StepFolder, _ remote: RemoteSources
    ) async throws -> [String]? {
        var result = ["identities"]
        switch step.action {
        case .makeDirectory: break
        case .run(let action):
            for mount in action.mounts {
                guard let files = mount.files, case .bind(let path) = mount.kind else { continue }
                result.append(files == .context ? try await contextDigest(path) : try await identity(of: files).text)
            }
        case .copy(let action):
            guard !action.sources.contains(where: { $0.files == .context || $0.isRemote }) else { return nil }
            for files in action.sources.compactMap(\.files) { result.append(try await identity(of: files).text) }
        }
        return result
    }

    /// Identifies the inputs of a copy by their content, so that it stays cached when other files of a stage change. Nil for other steps.
    private func inputsByContent(
        _ step: BuildGraph.Step, _ inputs: [BuildGraph.Files: Layers], _ folder: StepFolder, _ remote: RemoteSources
    ) async throws -> [String]? {
        guard case .copy(let action) = step.action else { return nil }
        let work = try await copyStep(action, [], inputs, folder, try await remote.identities(of: action))
        return try await runOnThread(named: "build") { ["contents"] + (try work.digests()) }
    }

    /// The digest of the source of a bind mount in the context.
    private func contextDigest(_ path: String) async throws -> String {
        let context = surroundings.context
        return try await runOnThread(named: "build") {
            let tree = try FileTree(context)
            let names = FileTree.names(path.utf8)
            guard try tree.status(names[...]) != nil else {
                throw EngineError(.notFound, "\"\(path.prefix(200))\" does not exist, or .dockerignore leaves it out")
            }
            var digest = FileDigest(ignoresOwners: false)
            try digest.add(names, in: tree)
            return digest.finish()
        }
    }

    // MARK: RUN

    private func run(
        _ action: RunAction, _ instruction: Int, _ base: Layers, _ inputs: [BuildGraph.Files: Layers],
        _ folder: StepFolder
    ) async throws -> ImageStore.StepLayer? {
        let cache = surroundings.cache
        var locked: [String] = []
        for mount in action.mounts {
            if case .cache(let name, false, _, _, _) = mount.kind, !locked.contains(name) { locked.append(name) }
        }
        // Always in the same order: two steps never wait for each other.
        for name in locked.sorted() { await cache.locks.enter(name) }
        defer { for name in locked { cache.locks.leave(name) } }
        let mounts = StepMounts(
            folder: folder, cache: cache, agents: surroundings.agents,
            users: node.containers.buildUsers(surroundings.settings.options), loop: node.loop)
        defer { mounts.release() }
        for mount in action.mounts {
            guard try await isGiven(mount) else { continue }
            let layers = mount.files.flatMap { $0 == .context ? nil : inputs[$0] }
            let lower = layers == nil ? nil : try await node.images.mountable(layers ?? [])
            let context = surroundings.context
            try await runOnThread(named: "build") { try mounts.add(mount, lower: lower, context: context) }
        }
        let image = try await node.images.makeUnlisted(layers: base)
        let step = RunStep(
            node: node, action: action, settings: surroundings.settings, secrets: surroundings.secrets, folder: folder,
            mounts: mounts.all)
        do {
            let layer = try await step.run(in: image) { [listener] id in
                await listener.runs(in: id, instruction)
            } output: { [listener] text in
                await listener.say(text, instruction)
            }
            await node.images.forget(image)
            return layer
        } catch {
            await node.images.forget(image)
            throw error
        }
    }

    /// False for an agent that the build's user has not lent, and that the step can do without.
    private func isGiven(_ mount: RunAction.Mount) async throws -> Bool {
        guard case .agent(let id, let isRequired, _, _, _) = mount.kind else { return true }
        guard let agents = surroundings.agents else {
            throw EngineError(.unsupported, "RUN --mount=type=ssh needs 'docker build --ssh', with BuildKit")
        }
        if try await agents.has(id) { return true }
        if isRequired { throw EngineError(.invalid, "the SSH agent \(id.prefix(80)) was not given: use --ssh \(id)") }
        return false
    }
}
