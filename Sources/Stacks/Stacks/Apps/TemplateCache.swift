import APIClient
import Access
import HTTP
import Model
import Platform
import Synchronization

/// A manager's copy of the cluster's templates: `/cluster/templates`. It is fetched when somebody asks, and again after an hour.
/// With `built-in=1`, the routes read the templates that come with Martlet instead.
final class TemplateCache: Sendable {
    private static let life: Duration = .seconds(3_600)

    private let fetched = Mutex<(address: String, time: Duration)?>(nil)

    func register(in routes: inout APIRoutes, of host: GitHost) {
        let rights = RouteRights.write(.service, .byLabels, reach: .never).unaudited
        routes.node.get("/cluster/templates", rights) { request in
            try .json(await self.read(request, host) { try $0.summaries() })
        }
        routes.node.get("/cluster/templates/{id}", rights) { request in
            let id = try request.capture("id")
            return try .json(await self.read(request, host) { try $0.template(id) })
        }
        routes.node.get("/cluster/templates/{id}/logo", rights) { request in
            let id = try request.capture("id")
            guard let logo = try await self.read(request, host, { $0.logo(of: id) }) else {
                throw HTTPError(.notFound, "the template has no logo")
            }
            return try .json(logo)
        }
    }

    private func read<Value: Sendable>(
        _ request: HTTPRequest, _ host: GitHost, _ body: @escaping @Sendable (TemplateFolder) throws -> Value
    ) async throws -> Value {
        do {
            if request.query.flag("built-in") {
                let work = "\(host.directory)/work/\(Identifier.randomHex(bytes: 6))"
                return try await runOnThread(named: "templates") { try TemplateFolder.withBuiltIn(in: work, body) }
            }
            let address = try await host.engine(as: .daemon).fetch(AppSettings.self, ["cluster", "apps"]).templates
            // No stack has this name.
            return try await host.afterOthers("/templates") {
                let isFresh = request.query.flag("fresh")
                let path = GitAddress(address) == nil ? address : try await copy(of: address, isFresh: isFresh, host)
                return try await runOnThread(named: "templates") { try body(TemplateFolder(at: path)) }
            }
        } catch let failure as Failure {
            throw HTTPError(.badRequest, failure.description.split(byte: "\n").joined(separator: ". "))
        } catch let error as EngineError {
            throw HTTPError(HTTPStatus(error.status), error.message, reason: error.reason)
        }
    }

    /// The folder with the files of a repository. The former copy serves while the repository cannot be reached.
    ///
    /// - Parameter isFresh: whether only a new copy will do.
    private func copy(of address: String, isFresh: Bool, _ host: GitHost) async throws -> String {
        let (folder, now) = (host.directory + "/templates", host.loop.time.monotonic)
        let path = "\(folder)/\(Digest.hex(Digest.sha256(address).prefix(8)))"
        if !isFresh, let last = fetched.withLock(\.self), last.address == address, now - last.time < Self.life {
            return path
        }
        let work = "\(host.directory)/work/\(Identifier.randomHex(bytes: 6))"
        defer { try? Files.remove(work) }
        var git = Git(loop: host.loop)
        git.environment = host.environment.merging(["GIT_TERMINAL_PROMPT": "0"]) { $1 }
        do {
            let files = try await TemplateFolder.fetch(address, into: work, with: git)
            try await runOnThread(named: "templates") {
                try Files.remove(folder)
                try Files.createDirectories(folder)
                try Files.rename(files, to: path)
            }
        } catch let failure as Failure where !isFresh && Files.exists(path) {
            Logger("git").warning("cannot renew the templates", ["error": "\(failure)"])
        }
        fetched.withLock { $0 = (address, now) }
        return path
    }
}
