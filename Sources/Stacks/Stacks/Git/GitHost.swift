import APIClient
import Glibc
package import HTTP
package import Model
package import Platform
import Synchronization

/// A manager's part in deployments from git: it keeps the repositories, and runs git and `clusterctl git deploy` for them.
///
/// These programs read what users have pushed, so they are children of the daemon and not parts of it. Each calls the API through a
/// socket of its own, as the user who has pushed.
package final class GitHost: Sendable {
    /// The stacks as a manager knows them.
    package struct ClusterState: Sendable {
        /// The records, without the followed repositories that are paused.
        let settings: [StackSettings]
        /// The names of the stacks that have a release from git.
        let pushed: Set<String>
        /// The stack of each file that `SourceFiles` is to have.
        let sources: [String: String]
        let isLeading: Bool

        /// - Parameter releases: of all stacks.
        package init(settings: [StackSettings], releases: [StackRelease], isLeading: Bool) {
            self.settings = settings
            self.isLeading = isLeading
            pushed = Set(releases.filter { $0.source != nil }.map(\.stack))
            let previews = Set(settings.filter { $0.preview != nil }.map(\.id))
            let running = Dictionary(
                grouping: releases.filter { $0.state == .done && !previews.contains($0.stack) }, by: \.stack
            )
            .values.compactMap { $0.max { $0.number < $1.number } }
            // A release goes on without the manager that has its push, so the others copy its commit when it begins.
            let starting = releases.filter { $0.isUnderWay && !previews.contains($0.stack) }
            let commits = (running + starting).map { ($0.source?.commit, $0.stack) }
            let files = releases.map { ($0.sourceID, $0.stack) } + commits
            sources = Dictionary(
                files.compactMap { name, stack in name.flatMap { SourceFiles.isName($0) ? ($0, stack) : nil } }
            ) { $1 }
        }
    }

    /// The credentials with which a child calls the API.
    struct Caller: Sendable {
        var peer: HTTPPeer
        var authorization: String?

        /// The manager itself.
        static let daemon = Caller(peer: .daemon)
    }

    enum Limits {
        /// Deployments that run or wait for their stack.
        static let deployments = 16
        /// Of one deployment, with its builds.
        static let time: Duration = .seconds(3_600)
        static let shutdown: Duration = .seconds(1)
    }

    /// A release that is under way for longer may hang, and gives way to a later push.
    package static let patience: Duration = .seconds(10)

    /// To be woken when `ClusterState` may have changed.
    package let stackChanges = Signal()
    package let sources: SourceFiles
    let directory: String
    let loop: EventLoop
    let proxyVariables: [String: String]
    let apiClient: GitHostClient
    private let runDirectory: String
    private let api = Mutex<HTTPHandler?>(nil)
    private let stateSource = Mutex<(@Sendable () async -> ClusterState?)?>(nil)
    /// The stacks whose repositories are to be looked at before their interval is over.
    private let requestedLooks = Mutex<Set<String>>([])
    private let locks = NameLocks()
    /// The number of deployments that run or wait, by stack.
    private let busy = Mutex<[String: Int]>([:])

    /// - Parameter proxyVariables: the daemon's settings as `http_proxy`, `https_proxy` and `no_proxy`.
    package init(directory: String, runDirectory: String, proxyVariables: [String: String], loop: EventLoop) {
        self.proxyVariables = proxyVariables.filter { !$0.value.isEmpty }
        apiClient = GitHostClient(proxyVariables: self.proxyVariables, clock: loop.time)
        self.directory = directory
        sources = SourceFiles(folder: directory + "/sources")
        self.runDirectory = runDirectory
        self.loop = loop
    }

    /// Follows repositories elsewhere and removes what is outdated, until the task is cancelled.
    ///
    /// - Parameters:
    ///   - api: the node's API, with its checks of rights.
    ///   - state: nil while the node is no manager.
    package func run(api: @escaping HTTPHandler, state: @escaping @Sendable () async -> ClusterState?) async {
        // A daemon that was killed has left its keys and checkouts.
        try? await runOnThread(named: "git") { [directory, runDirectory] in
            try Files.remove(runDirectory + "/git")
            try Files.remove(directory + "/work")
        }
        sources.remove([], withDrafts: true)
        self.api.withLock { $0 = api }
        stateSource.withLock { $0 = state }
        await GitUpkeep(host: self).run()
    }

    /// Nil while the node is no manager.
    var clusterState: ClusterState? {
        get async { await stateSource.withLock(\.self)?() }
    }

    func requestLook(at stack: String) {
        requestedLooks.withLock { _ = $0.insert(stack) }
        stackChanges.wake()
    }

    func takeRequestedLooks() -> Set<String> { requestedLooks.withLock { exchange(&$0, with: []) } }

    /// The credentials of a followed repository, for as long as the result is kept.
    func remote(_ upstream: StackSettings.Upstream) throws -> GitRemote {
        try GitRemote(upstream, in: "\(runDirectory)/git/\(Identifier.randomHex(bytes: 6))")
    }

    func repository(of stack: String) -> GitRepository {
        GitRepository(at: "\(directory)/\(stack).git", environment: environment, loop: loop)
    }

    /// A client of the API with the rights of a caller.
    func engine(as caller: Caller) -> EngineClient {
        EngineClient(peer: "this manager", headers: [:]) {
            try await self.respond(to: $0, as: caller)
        } unreachable: { error, _ in
            let answer = HTTPError(describing: error)
            return EngineError(status: answer.status.code, message: answer.message, reason: answer.reason)
        }
    }

    /// The releases of a stack and of its previews. Fails for a caller who may not deploy the stack.
    func releases(of stack: String, as caller: Caller) async throws -> [StackRelease] {
        let engine = engine(as: caller)
        _ = try await engine.settings(of: stack)
        let previews = try await engine.fetch([StackRelease].self, ["cluster", "stacks"]).filter {
            $0.isPreview(of: stack)
        }
        return try await engine.releases(of: stack) + previews
    }

    func isBusy(_ stack: String) -> Bool { busy.withLock { $0[stack] != nil } }

    /// Runs `body` once no other work on the stack's repository runs on this manager.
    ///
    /// - Throws: `HTTPError` 503 if too many wait.
    func exclusively<Value>(_ stack: String, _ body: () async throws -> Value) async throws -> Value {
        try busy.withLock { busy in
            guard busy.values.reduce(0, +) < Limits.deployments else {
                throw HTTPError(
                    .serviceUnavailable,
                    "this manager is processing \(Limits.deployments) pushes already. Try again later")
            }
            busy[stack, default: 0] += 1
        }
        defer { busy.withLock { $0[stack] = $0[stack].flatMap { $0 > 1 ? $0 - 1 : nil } } }
        return try await afterOthers(stack, body)
    }

    /// The same, without taking over from a push whose release hangs.
    func afterOthers<Value>(_ stack: String, _ body: () async throws -> Value) async throws -> Value {
        await locks.enter(stack)
        defer { locks.leave(stack) }
        return try await body()
    }

    /// Runs git or `clusterctl` for a stack. The program goes on if `input` or `output` fails.
    ///
    /// - Parameters:
    ///   - upstream: the repository whose credentials it gets, for submodules.
    ///   - input: writes to its standard input, which is closed afterwards.
    ///   - output: gets its standard output.
    func runChild(
        _ words: [String], for stack: String, as caller: Caller, upstream: StackSettings.Upstream? = nil,
        input: @escaping @Sendable (SocketStream) async throws -> Void = { _ in },
        output: ([UInt8]) -> Void
    ) async throws -> ExitStatus {
        let id = Identifier.randomHex(bytes: 6)
        let (work, socket) = ("\(directory)/work/\(id)", "\(runDirectory)/git/\(id)")
        let accepted = socket + ".accepted"
        try Files.createDirectories(work, mode: 0o700)
        try Files.createDirectories(Files.parent(of: socket), mode: 0o700)
        try Files.write(work + "/pre-receive", Array(Self.hook.utf8), mode: 0o700)
        let released = Mutex<Duration?>(nil)
        let server = HTTPServer(loop: loop) { request in
            // A release that hangs must not hold up the push that corrects it.
            if request.method == .get, request.path.cut(bytes: "/releases/").after != nil {
                let now = self.loop.time.monotonic
                let since = released.withLock { time in
                    time = time ?? now
                    return time ?? now
                }
                if now - since > Self.patience, self.busy.withLock({ $0[stack] ?? 0 }) > 1 { throw Self.overtaken }
            }
            return try await self.respond(to: request, as: caller)
        }
        var command = ChildProcess.Command(words[0], Array(words.dropFirst()), workingDirectory: work)
        command.environment = environment.merging([
            "CLUSTER_HOST": "unix://\(socket)", "MARTLET_STACK": stack, "GIT_DIR": repository(of: stack).path,
            "TMPDIR": work, "HOME": work, "MARTLET_ACCEPTED": accepted,
            "GIT_CONFIG_COUNT": "1", "GIT_CONFIG_KEY_0": "core.hooksPath", "GIT_CONFIG_VALUE_0": work,
        ]) { $1 }
        let remote = try upstream.map(remote)
        defer { withExtendedLifetime(remote) {} }
        command.environment?.merge(remote?.variables ?? [:]) { $1 }
        command.isSessionLeader = true
        let result: Result<ExitStatus, any Error>
        do {
            try server.listen(on: .unix(socket), mode: 0o600)
            var report = words.starts(with: Self.receivePack) ? PushReport { Files.exists(accepted) } : nil
            result = .success(try await converse(with: command, input: input) { output(report?.feed($0) ?? $0) })
        } catch { result = .failure(error) }
        await server.shutdown(within: Limits.shutdown)
        try? await runOnThread(named: "git") {
            for path in [socket, accepted] { try? Files.unlink(path) }
            try Files.remove(work)
        }
        return try result.get()
    }

    private func converse(
        with command: ChildProcess.Command, input: @escaping @Sendable (SocketStream) async throws -> Void,
        output: ([UInt8]) -> Void
    ) async throws -> ExitStatus {
        let (child, stream) = try ChildProcess.spawnConnected(command, loop: loop)
        let timer = loop.schedule(after: Limits.time) { child.killSession() }
        defer {
            timer.cancel()
            stream.close()
        }
        return await withTaskGroup(of: Void.self) { group in
            group.addTask {
                try? await input(stream)
                try? await stream.shutdownWrite()
            }
            while let piece = try? await stream.read(upTo: 64 << 10), !piece.isEmpty { output(piece) }
            // Only the end of the daemon cancels this task.
            if Task.isCancelled { child.killSession() }
            group.cancelAll()
            return await child.wait()
        }
    }

    private func respond(to given: HTTPRequest, as caller: Caller) async throws -> HTTPResponse {
        guard let api = api.withLock({ $0 }) else {
            throw HTTPError(.serviceUnavailable, "the daemon is starting. Try again")
        }
        var request = given
        (request.peer, request.headers["Authorization"]) = (caller.peer, caller.authorization)
        return try await api(request)
    }

    private static let overtaken = HTTPError(
        .conflict, "a later push takes over. This release continues until that one replaces it")

    /// Git 2.39 aborts a checkout with the list of shallow commits that it gives to hooks. A checkout needs no history.
    private static let hook = """
        #!/bin/sh
        export MARTLET_SHALLOW=${GIT_SHALLOW_FILE:+1}
        unset GIT_SHALLOW_FILE
        clusterctl git deploy --hook -- "$MARTLET_STACK" || exit
        touch "$MARTLET_ACCEPTED" || true

        """

    /// The environment of children. `clusterctl` is looked for beside the daemon first.
    var environment: [String: String] {
        var buffer = [CChar](repeating: 0, count: Int(PATH_MAX))
        let count = max(0, readlink("/proc/self/exe", &buffer, buffer.count))
        let own = Files.parent(of: String(decoding: buffer.prefix(count).map { UInt8(bitPattern: $0) }, as: UTF8.self))
        return proxyVariables.merging(["PATH": "\(own):\(own)/../bin:/usr/local/bin:/usr/bin:/bin", "LC_ALL": "C"]) {
            $1
        }
    }
}
