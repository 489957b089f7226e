import Engine
import GRPC
import Images
import Platform
import Synchronization

/// One `Control/Solve` call, with the builds that its client requests during it. At most one of them becomes an image.
final class SolveJob: Sendable {
    /// The destination of a build's result.
    enum Output: Sendable {
        /// With these names.
        case image([ImageReference])
        case files(FileOutput)
    }

    /// A build, and what its client wants of it.
    private struct Build {
        var build: SessionBuild
        /// Once all steps are done.
        let steps = Promise<Result<BuildBase, any Error>>()
        /// Nil if nothing is wanted.
        let output = Promise<Output?>()
        let image = Promise<Result<Image?, any Error>>()
    }

    private struct State {
        var builds: [String: Build] = [:]
        var result: BridgeReturn?
        var isOver = false
    }

    let request: SolveRequest
    let trace: BuildTrace
    private let results: BuildResults
    private let state = Mutex(State())
    private let (begun, begin) = AsyncStream<Build>.makeStream()

    /// - Parameter results: of all builds.
    init(_ request: SolveRequest, _ results: BuildResults, time: any TimeSource) {
        self.request = request
        self.results = results
        trace = BuildTrace(request.build, time: time)
    }

    /// Runs a build to the end of its steps, and answers its name.
    func solve(_ build: SessionBuild) async throws -> String {
        let (name, build) = (Identifier.random(), Build(build: build))
        let isLate = state.withLock { state in
            if !state.isOver { state.builds[name] = build }
            return state.isOver
        }
        if isLate { throw CancellationError() }
        begin.yield(build)
        results.add(try await build.steps.value.get(), as: name)
        return name
    }

    /// Says what is wanted; no more builds follow.
    func finish(_ result: BridgeReturn) {
        state.withLock { $0.result = $0.result ?? result }
        begin.finish()
    }

    /// Runs builds until `finish`. Answers the image, if one was wanted.
    ///
    /// - Parameter output: nil if none is wanted.
    func run(_ output: Output?) async throws -> Image? {
        try await withThrowingTaskGroup(of: Void.self) { group in
            defer { cancelUnwantedBuilds() }
            for await build in begun { group.addTask { await Self.run(build) } }
            try Task.checkCancellation()
            switch state.withLock({ $0.result }) {
            case .failure(let status): throw status
            case .result(let name?):
                guard let build = state.withLock({ $0.builds[name] }) else {
                    throw GRPCStatus(.notFound, "no result \(name.prefix(80))")
                }
                build.output.resolve(output)
                return try await build.image.value.get()
            case .result(nil), nil: return nil
            }
        }
    }

    /// Ends the builds that nothing is wanted of, and those that were asked for too late.
    private func cancelUnwantedBuilds() {
        let builds = state.withLock { state in
            state.isOver = true
            return Array(state.builds.values)
        }
        for build in builds {
            build.output.resolve(nil)
            build.steps.resolve(.failure(CancellationError()))
        }
    }

    private static func run(_ build: Build) async {
        let result: Result<Image?, any Error>
        do {
            let task = build.build
            let image = try await task.run { result in
                build.steps.resolve(.success(result))
                switch await build.output.value {
                case .image(let names): return names
                case .files(let output):
                    try await task.trace.step("sending files to client") { _ in
                        try await output.send(result, from: task.builder.node.images, task.builder.cache)
                    }
                    return nil
                case nil: return nil
                }
            }
            result = .success(image)
        } catch {
            build.steps.resolve(.failure(error))
            result = .failure(error)
        }
        build.image.resolve(result)
    }
}
