import APIClient
package import Access
import Compose
import HTTP
import Model
import Platform

/// `/git/STACK.git`: git's smart HTTP protocol for pushes (gitprotocol-http(5)), the same over a raw stream for ssh, and rebuilds.
extension GitHost {
    /// The last line of the answer to a rebuild that has succeeded. Other lines are for the user.
    package static let successMark = "\u{4}ok"

    static let receivePack = [
        "git", "-c", "receive.fsckObjects=true", "-c", "receive.maxInputSize=\(GitRepository.packLimit)", "-c",
        "receive.shallowUpdate=true", "-c", "receive.advertisePushOptions=true",
        "-c", "receive.denyDeleteCurrent=ignore", "-c", "gc.autoDetach=false", "receive-pack",
    ]
    /// Pieces of output that wait for a slow client. A slower one is disconnected, and the push goes on.
    private static let heldPieces = 4_096

    /// Adds the routes to the API. Each call that a push makes is checked by itself.
    package func register(in routes: inout APIRoutes) {
        let rights = RouteRights.write(.service, .byLabels, reach: .never)
        routes.node.get("/git/{name}/info/refs", rights.unaudited) { try await self.advertise($0) }
        routes.node.post("/git/{name}/git-receive-pack", rights) { try await self.receive($0) }
        routes.node.post("/git/{name}/stream", rights) { try await self.receiveOverStream($0) }
        routes.node.post("/git/{name}/rebuild", rights) { try await self.rebuild($0) }
        routes.node.post("/cluster/stacks/{name}/command", rights) { try await self.runCommand($0, isPlan: false) }
        routes.node.post("/cluster/stacks/{name}/command/plan", rights.unaudited) {
            try await self.runCommand($0, isPlan: true)
        }
        TemplateCache().register(in: &routes, of: self)
    }

    /// Answers with the output of a `StackCommand`, as a rebuild does.
    private func runCommand(_ request: HTTPRequest, isPlan: Bool) async throws -> HTTPResponse {
        let stack = try request.capture("name")
        guard Stack.isName(stack) else {
            throw HTTPError(.badRequest, "the name of a stack may only have letters, digits, - and _")
        }
        let command = try await request.decode(StackCommand.self, upTo: StackCommand.limit)
        let (words, input) = (try command.words(for: stack, isPlan: isPlan), Array((command.input ?? "").utf8))
        let caller = Caller(peer: request.peer, authorization: request.headers["Authorization"])
        // It does not take the turn of a push, because it may ask for a rebuild, and a rollback must not wait for a deployment.
        let output = start(Self.clusterctl(words), for: stack, turn: "/" + Identifier.random(), as: caller) {
            try await $0.write(input)
        } onEnd: {
            $0 == .exited(0) ? Array(Self.successMark.utf8) : []
        }
        return HTTPResponse(headers: ["Content-Type": "text/plain; charset=utf-8"], body: .stream(of: output))
    }

    /// Checks the caller's right to the stack, and brings the repository up to date unless a push is working on it.
    private func open(_ request: HTTPRequest) async throws -> (stack: String, caller: Caller) {
        let name = try request.capture("name")
        let stack = name.hasSuffix(".git") ? String(name.dropLast(4)) : name
        guard Stack.isName(stack) else {
            throw HTTPError(.notFound, "the address must be /git/STACK.git, with letters, digits, '-' and '_' in STACK")
        }
        let caller = Caller(peer: request.peer, authorization: request.headers["Authorization"])
        do {
            let releases = try await releases(of: stack, as: caller)
            if !isBusy(stack) { try await exclusively(stack) { try await repository(of: stack).follow(releases) } }
            return (stack, caller)
        } catch let error as EngineError {
            throw HTTPError(HTTPStatus(error.status), error.message, reason: error.reason)
        }
    }

    private func advertise(_ request: HTTPRequest) async throws -> HTTPResponse {
        guard request.query["service"] == "git-receive-pack" else {
            throw HTTPError(
                .forbidden, "this repository only takes pushes. Fetch from the one in which you keep the code")
        }
        let repository = repository(of: try await open(request).stack)
        let refs = try await repository.git.run(
            Self.receivePack.dropFirst() + ["--stateless-rpc", "--advertise-refs", repository.path])
        return HTTPResponse(
            headers: ["Content-Type": "application/x-git-receive-pack-advertisement", "Cache-Control": "no-cache"],
            body: HTTPBody(Array("001f# service=git-receive-pack\n0000".utf8) + refs))
    }

    private func receive(_ request: HTTPRequest) async throws -> HTTPResponse {
        guard request.headers["Content-Type"] == "application/x-git-receive-pack-request",
            request.headers["Content-Encoding"] == nil
        else {
            throw HTTPError(.badRequest, "the body must be an uncompressed application/x-git-receive-pack-request")
        }
        let (stack, caller) = try await open(request)
        let (received, end) = AsyncStream.makeStream(of: Void.self)
        let input: @Sendable (SocketStream) async throws -> Void = { stream in
            defer { end.finish() }
            // Git may refuse the data before its end. The client reads the reason only after it has sent all.
            var isTaken = true
            for try await piece in request.body where isTaken { isTaken = (try? await stream.write(piece)) != nil }
        }
        let output = start(
            Self.receivePack + ["--stateless-rpc", repository(of: stack).path], for: stack, as: caller, input: input
        ) { _ in
            end.finish()
            return []
        }
        for await _ in received {}
        return HTTPResponse(
            headers: ["Content-Type": "application/x-git-receive-pack-result", "Cache-Control": "no-cache"],
            body: .stream(of: output))
    }

    private func receiveOverStream(_ request: HTTPRequest) async throws -> HTTPResponse {
        let (stack, caller) = try await open(request)
        return .hijack(request) { client in
            let output = self.start(Self.receivePack + [self.repository(of: stack).path], for: stack, as: caller) {
                stream in
                while case let piece = try await client.read(upTo: 64 << 10), !piece.isEmpty {
                    try await stream.write(piece)
                }
            } onEnd: { _ in
                []
            }
            for try await piece in output { try await client.write(piece) }
        }
    }

    /// Deploys the commit that runs once more. The child chooses it when the pushes before it have ended.
    ///
    /// The body is empty, or a `VariableUndo`.
    private func rebuild(_ request: HTTPRequest) async throws -> HTTPResponse {
        let (stack, caller) = try await open(request)
        let undo = try await request.body.collect(upTo: 2 * StackSettings.Limits.bytes)
        let options =
            ["--running", "--reason", request.query["reason"] == "env" ? "env" : "rebuild"]
            + ["no-cache", "pull", "yes"].filter { request.query.flag($0) }.map { "--" + $0 }
            + (undo.isEmpty ? [] : ["--restore-variables"])
        let commit = try await engine(as: caller).runningCommit(of: stack)?.commit
        // The child says so if no manager has the commit.
        if let commit, await repository(of: stack).git.commit(commit) == nil {
            // Git drops the commit of a push that is overtaken, so this waits for the push to end.
            try? await afterOthers(stack) { try await obtain(commit, of: stack) }
        }
        // Only a commit of the followed repository may use its credentials for submodules.
        let followed = await clusterState?.settings.first { $0.id == stack }?.upstream
        let upstream = followed?.deployed?.contains(commit ?? "") == true ? followed : nil
        let output = start(
            Self.clusterctl(["git", "deploy"] + options + ["--", stack]), for: stack, as: caller, upstream: upstream
        ) {
            if !undo.isEmpty { try await $0.write(undo) }
        } onEnd: {
            $0 == .exited(0) ? Array(Self.successMark.utf8) : []
        }
        return HTTPResponse(headers: ["Content-Type": "text/plain; charset=utf-8"], body: .stream(of: output))
    }

    /// The command that runs `clusterctl` with its errors among its output.
    static func clusterctl(_ arguments: [String]) -> [String] {
        ["sh", "-c", #"exec clusterctl "$@" 2>&1"#, "sh"] + arguments
    }

    /// Starts a program for a stack, and returns its output. It runs to its end, also if the client leaves.
    ///
    /// - Parameters:
    ///   - turn: the name under which it waits for other programs; nil for that of the stack.
    ///   - onEnd: gets its status, or nil if it did not run, and returns the last bytes of the output.
    private func start(
        _ words: [String], for stack: String, turn: String? = nil, as caller: Caller,
        upstream: StackSettings.Upstream? = nil,
        input: @escaping @Sendable (SocketStream) async throws -> Void,
        onEnd: @escaping @Sendable (ExitStatus?) -> [UInt8]
    ) -> AsyncThrowingStream<[UInt8], any Error> {
        let (output, continuation) = AsyncThrowingStream.makeStream(
            of: [UInt8].self, bufferingPolicy: .bufferingOldest(Self.heldPieces))
        // Not structured, so that a client that leaves does not cancel it. `Limits.time` ends it.
        Task {
            do {
                let status = try await exclusively(turn ?? stack) {
                    try await runChild(words, for: stack, as: caller, upstream: upstream, input: input) { piece in
                        if !piece.isEmpty, case .dropped = continuation.yield(piece) {
                            continuation.finish(throwing: Failure("the client is too slow"))
                        }
                    }
                }
                if case let last = onEnd(status), !last.isEmpty { continuation.yield(last) }
                continuation.finish()
            } catch {
                Logger("git").warning("cannot run a deployment", ["stack": stack, "error": "\(error)"])
                _ = onEnd(nil)
                continuation.finish(throwing: error)
            }
        }
        return output
    }
}
