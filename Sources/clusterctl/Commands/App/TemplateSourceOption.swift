import APIClient
import Glibc
import HTTP
import Model
import Platform
import Stacks

/// The templates that a command reads: those of `--templates`, or else the built-in ones and those of the cluster.
struct TemplateSourceOption {
    static let option = Syntax.Option.value(
        "templates", "WHERE",
        "A git URL or a directory with templates (default the source set by 'clusterctl app configure')")

    let arguments: Arguments
    let session: Session
    /// Where the application was installed from, if that was not the cluster's templates.
    var origin: String?

    /// The value of `--templates`, which stays valid in other folders.
    static func origin(_ arguments: Arguments) -> String? {
        arguments.value("templates").map { Files.resolved($0) ?? PrivateURL($0).description }
    }

    /// The built-in templates come first, and hide others of the same name.
    func summaries() async throws -> [AppTemplate.Summary] {
        let builtIn = try await builtInSummaries()
        do {
            let others: [AppTemplate.Summary] = try await read([]) { try $0.summaries() }
            return builtIn + others.filter { other in !builtIn.contains { $0.id == other.id } }
        } catch let error as EngineError where !builtIn.isEmpty {
            session.console.warn(of: ["only the built-in templates are listed: \(error.plainMessage)"])
            return builtIn
        }
    }

    func template(_ id: String) async throws -> AppTemplate {
        let isBuiltIn = try await builtInSummaries().contains { $0.id == id }
        return try await read([id], query: isBuiltIn ? [("built-in", "1")] : []) { try $0.template(id) }
    }

    /// The newest version of a template. A built-in template never replaces one of the same name from the catalog.
    func newest(of former: AppTemplate.Summary) async throws -> AppTemplate {
        try await read([former.id], query: [(former.isBuiltIn == true ? "built-in" : "fresh", "1")]) {
            try $0.template(former.id)
        }
    }

    private func builtInSummaries() async throws -> [AppTemplate.Summary] {
        guard arguments.value("templates") ?? origin == nil else { return [] }
        return try await read([], query: [("built-in", "1")]) { try $0.summaries() }
    }

    /// Another user may have recorded the origin. A manager that runs the command for the dashboard must not open its own files for it.
    private static func checked(_ origin: String) throws -> String {
        let isPublic = ["https", "http"].contains(GitAddress(origin)?.scheme ?? "")
        guard isPublic || getenv("MARTLET_STACK") == nil && (GitAddress(origin) != nil || Files.isDirectory(origin))
        else {
            throw Failure(
                "the application was installed from \(Terminal.harmless(origin)), which cannot be read here",
                hint: "Run 'clusterctl app upgrade' where it can, or name another source with --templates.")
        }
        return origin
    }

    private func read<Value: Decodable & Sendable>(
        _ path: [String], query: [(String, String?)] = [], _ body: (TemplateFolder) throws -> Value
    ) async throws -> Value {
        guard let place = try arguments.value("templates") ?? origin.map(Self.checked) else {
            return try await session.engine.fetch(Value.self, ["cluster", "templates"] + path, query: query)
        }
        guard !Files.exists(place), GitAddress(place) != nil else { return try body(TemplateFolder(at: place)) }
        session.console.warn("Fetching the templates")
        return try await TemporaryFolder.with { folder in
            let git = Git(loop: try EventLoop(name: "git"))
            return try body(TemplateFolder(at: await TemplateFolder.fetch(place, into: folder, with: git)))
        }
    }
}
