import Dockerfile
import Engine
import GRPC
import HTTP
import Images
import Platform

/// A build that requests its files, secrets and credentials from the client's BuildKit session.
struct SessionBuild: Sendable {
    let builder: ImageBuilder
    let request: BuildRequest
    let session: BuildSession
    let trace: BuildTrace
    /// Results of other builds, by their names in `request.contexts`.
    var inputs: [String: BuildBase] = [:]
    /// Brings all files into a context. Nil if the client lends its folders, of which only what is needed is taken.
    var unpack: (@Sendable (BuildContext) async throws -> Void)?

    private var files: SessionFiles {
        SessionFiles(session: session, scratchDirectory: builder.scratchDirectory, trace: trace)
    }

    /// - Parameter names: see `ImageBuild.run`.
    /// - Throws: `GRPCStatus` with the place in the Dockerfile, if there is one.
    func run(names: @Sendable (BuildBase) async throws -> [ImageReference]?) async throws -> Image? {
        let context = try await builder.makeContext()
        let source = try await source(context)
        do {
            let file = try Dockerfile(source.file, file: request.dockerfile)
            return try await run(file, context, source, names)
        } catch {
            try Task.checkCancellation()
            throw GRPCStatus(failure: error, in: request.dockerfile, source.file)
        }
    }

    private func run(
        _ file: Dockerfile, _ context: BuildContext, _ source: Source,
        _ names: @Sendable (BuildBase) async throws -> [ImageReference]?
    ) async throws -> Image? {
        var request = request
        request.login = { [session] in await session.credentials(for: $0) }
        request.agents = session
        var build = ImageBuild(builder: builder, request: request, context: context, file: file)
        let plan = try await build.plan { [build] in try await base($0, build) }
        for warning in plan.graph.warnings { trace.warn(warning, in: source.step) }
        if unpack == nil, plan.graph.needsContext {
            try await files.fill(
                context, from: SessionFiles.context, without: source.ignored, needed: plan.graph.neededPaths,
                limit: builder.node.images.uploadLimit, "[internal] load build context")
        }
        build.request.secrets = try await secrets(for: plan.graph)
        let (trace, export) = (trace, trace.add("exporting to image"))
        let image = try await build.run(plan, GraphTrace(plan.graph, file, trace)) { result in
            let names = try await names(result)
            if let names {
                trace.begin(export)
                for name in names { trace.count("naming to \(name)", of: export, since: trace.now, isDone: true) }
            }
            return names
        }
        if let image {
            trace.count("writing image \(image.id)", of: export, since: trace.now, isDone: true)
            trace.end(export)
        }
        return image
    }

    // MARK: The Dockerfile

    private struct Source {
        var file: [UInt8]
        /// Patterns.
        var ignored: [String] = []
        /// The step that has read the file.
        var step: BuildTrace.Step
    }

    private var missingDockerfile: HTTPError {
        HTTPError(
            .badRequest,
            "failed to read dockerfile: open \(request.dockerfile.prefix(200)): no such file or directory")
    }

    private func source(_ context: BuildContext) async throws -> Source {
        let name = request.dockerfile
        if let unpack {
            let step = try await trace.step("[internal] load remote build context") { step in
                try await unpack(context)
                return step
            }
            if request.lendsDockerfile { return try await lentSource() }
            guard let file = try await context.takeDockerfile(name) else { throw missingDockerfile }
            return Source(file: file, step: step)
        }
        return try await lentSource()
    }

    /// The Dockerfile from the client's folder of that name.
    private func lentSource() async throws -> Source {
        let name = request.dockerfile
        let (spellings, own) = (Dockerfile.spellings(of: name), "\(name).dockerignore")
        let (found, step) = try await trace.step("[internal] load build definition from \(name)") { step in
            (try await files.contents(of: spellings + [own], in: SessionFiles.dockerfile, step), step)
        }
        guard let file = spellings.compactMap({ found[$0] }).first else { throw missingDockerfile }
        // The list is about files that the client sends.
        guard unpack == nil else { return Source(file: file, step: step) }
        let ignored = try await trace.step("[internal] load .dockerignore") { step in
            if let list = found[own] { return try SessionFiles.patterns(list, file: own) }
            return try await files.ignoredPatterns(of: SessionFiles.context, step)
        }
        return Source(file: file, ignored: ignored, step: step)
    }

    // MARK: Images and contexts

    /// An image, or what the client says that the name means.
    private func base(_ name: String, _ build: ImageBuild) async throws -> BuildBase {
        let meaning = request.context(named: name) ?? "docker-image://\(name)"
        let (kind, place) = meaning.cut(byte: ":")
        switch kind {
        case "docker-image":
            let image = String(place?.after(bytes: "//") ?? "")
            let shown = try ImageReference(image).withDefaultTag
            return try await trace.step("[internal] load metadata for \(shown)") { step in
                let start = trace.now
                let found = try await build.image(image) { event in
                    trace.count(event, of: step, since: start)
                } _: { text in
                    await trace.say(text, in: step)
                }
                return BuildBase(found)
            }
        case "local":
            let folder = String(place ?? "")
            let context = try await builder.makeContext()
            let ignored = try await trace.step("[context \(name)] load .dockerignore") { step in
                try await files.ignoredPatterns(of: folder, step)
            }
            try await files.fill(
                context, from: folder, without: ignored, limit: builder.node.images.uploadLimit,
                "[context \(name)] load from client")
            return BuildBase(BuildPlatform.current.emptyImage, .folder(context))
        case "http", "https", "git":
            let context = try await builder.makeContext()
            try await trace.step("[context \(name)] load \(meaning.prefix(200))") { _ in
                try await builder.fetch(meaning, into: context)
            }
            return BuildBase(BuildPlatform.current.emptyImage, .folder(context))
        case "input":
            if let input = inputs[String(place ?? "")] { return input }
            fallthrough
        default:
            throw HTTPError(
                .notImplemented, "the build context \(name.prefix(80))=\(meaning.prefix(200)) is not supported yet")
        }
    }

    private func secrets(for graph: BuildGraph) async throws -> [String: [UInt8]] {
        var secrets: [String: [UInt8]] = [:]
        for case .run(let run) in graph.steps.map(\.action) {
            for mount in run.mounts {
                guard case .secret(let id, _, _, _, _) = mount.kind, secrets[id] == nil else { continue }
                secrets[id] = try await session.secret(id)
            }
        }
        return secrets
    }
}

extension BuildGraph {
    /// Whether any step reads what the client has.
    fileprivate var needsContext: Bool { steps.contains { $0.inputs.contains(.context) } }

    /// Paths and patterns in the context; none if all of it is needed.
    fileprivate var neededPaths: [String] {
        var paths: Set<String> = []
        for step in steps {
            switch step.action {
            case .copy(let copy):
                for case .paths(.context, let path) in copy.sources { paths.insert(path) }
            case .run(let run):
                for mount in run.mounts where mount.files == .context {
                    if case .bind(let path) = mount.kind { paths.insert(path) }
                }
            case .makeDirectory: break
            }
        }
        // Some clients do not match `**` at every depth, so they are asked for the whole directory above it.
        let clean = paths.map { path in
            FileTree.names(path.utf8).map(FileTree.text).prefix { !$0.hasPrefix(bytes: "**") }.joined(separator: "/")
        }
        // The client reads these as patterns, where a name may be meant.
        return clean.contains { $0.isEmpty || $0.contains(byte: "[") || $0.contains(byte: "\\") } ? [] : clean.sorted()
    }
}
