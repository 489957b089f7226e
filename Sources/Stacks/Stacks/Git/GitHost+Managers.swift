import APIClient
import Compose
import Glibc
package import HTTP
import Model
import Platform

/// The exchange between managers, through the leader: commits and sources that only some of them have, and the news of a webhook.
extension GitHost {
    private static let pieceBytes = 256 << 10

    /// Adds the routes that the leader calls on a manager's node.
    package func register(forLeaderIn router: inout Router) {
        router.get("/git/{name}/commits/{id}") { try await self.pack($0) }
        router.post("/git/{name}/sources/{id}") { request in
            try await self.sources.store(request.body, as: try request.capture("id"), loop: self.loop)
            return HTTPResponse(.noContent)
        }
        router.post("/git/{name}/look") { request in
            self.requestLook(at: try request.capture("name"))
            return HTTPResponse(.noContent)
        }
    }

    /// Adds a missing commit to the repository, from `sources` or from another manager. The caller holds the stack's lock.
    func obtain(_ commit: String, of stack: String) async throws {
        let repository = repository(of: stack)
        guard await repository.git.commit(commit) == nil else { return }
        let path = ["cluster", "stacks", stack, "commits", commit]
        let pack =
            if let copy = sources.body(of: commit) { copy } else { try await engine(as: .daemon).open(.get, path).body }
        let file = repository.path + "/incoming.pack"
        defer { try? Files.unlink(file) }
        try Files.write(file, [], mode: 0o600)
        for try await piece in pack { try await runOnThread(named: "git") { try Files.append(file, piece) } }
        try await repository.add(commit, fromPackAt: file)
    }

    /// Answers with a file of `sources`, or else with a pack of one commit, without its history.
    private func pack(_ request: HTTPRequest) async throws -> HTTPResponse {
        let (stack, commit) = (try request.capture("name"), try request.capture("id"))
        if let body = sources.body(of: commit) { return HTTPResponse(body: body) }
        guard Stack.isName(stack), GitRepository.isCommit(commit), case let git = repository(of: stack).gitWithIncoming,
            await git.commit(commit) != nil
        else {
            throw HTTPError(.notFound, "this manager does not have the commit")
        }
        // The parents are not read, because a push from a shallow clone lacks them.
        let script =
            #"{ echo "$0"; git rev-list --objects "$0^{tree}" || echo failed; } | git pack-objects --quiet --stdout"#
        return HTTPResponse(
            body: .stream { writer in
                var command = ChildProcess.Command("/bin/sh", ["-c", script, commit], workingDirectory: git.directory)
                command.environment = git.environment
                command.isSessionLeader = true
                let (child, stream) = try ChildProcess.spawnConnected(command, loop: self.loop)
                defer {
                    stream.close()
                    child.killSession()
                }
                // The receiver finds a pack that ends early by its checksum.
                while case let piece = try await stream.read(upTo: Self.pieceBytes), !piece.isEmpty {
                    try await writer.write(piece)
                }
            })
    }
}
