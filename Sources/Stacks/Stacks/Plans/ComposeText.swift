import APIClient
import Compose
import HTTP
import Model
import Platform
import Synchronization

/// A Compose project in a request: the body of `POST /cluster/stacks/NAME/plan`. It can read its own files and variables, and nothing
/// of the manager.
package struct ComposeText: Codable, Sendable {
    package enum Limits {
        package static let requestBytes = 1 << 20
        /// Texts that a manager reads at a time. One with many secrets keeps a thread busy for long.
        static let readingsAtOnce = 4
    }

    static let mainFile = "compose.yaml"
    /// Where relative paths begin. It need not exist, because no path is opened.
    private static let folder = "/project"
    private static let readings = Atomic(0)

    var compose: String
    var variables: [String: String]?
    /// The stack's secrets and its override, which are no part of the request.
    var settings: PushSettings?
    /// The files for `env_file`, `include`, secrets and configs, by their paths relative to the Compose file.
    var files: [String: String]?
    var prunes: Bool?
    /// The path of a Compose file in the stack's kept source that the text replaces. The stack then keeps its builds and its other
    /// files, and `variables` and `files` are not used.
    var replaces: String?

    /// Reads the stack on a thread of its own.
    ///
    /// - Throws: `ComposeError`; `HTTPError` 429 while too many texts are being read.
    func load(as name: String) async throws -> StackDefinition {
        try await Self.limited { try await runOnThread(named: "compose") { try definition(of: name) } }
    }

    /// The release that replaces a file of the kept source by the text.
    ///
    /// - Throws: as `load`, and `Failure` if the managers do not have the source.
    func edit(file path: String, of stack: String, _ engine: EngineClient) async throws -> ReleaseSpec {
        var release = try await Self.limited {
            try await engine.edit(of: stack, reason: "edit") { $0.editedFile = (path, compose) }
        }
        release.prunes = prunes ?? false
        return release
    }

    private static func limited<Value>(_ reading: () async throws -> Value) async throws -> Value {
        defer { Self.readings.subtract(1, ordering: .relaxed) }
        guard Self.readings.add(1, ordering: .relaxed).newValue <= Limits.readingsAtOnce else {
            throw HTTPError(.tooManyRequests, "the leader is reading too many Compose files. Try again in a moment")
        }
        return try await reading()
    }

    /// - Throws: `ComposeError`.
    func definition(of name: String) throws -> StackDefinition {
        guard Stack.isName(name) else {
            throw ComposeError("the name of a stack may only have letters, digits, - and _", at: nil)
        }
        var sources = ProjectSources(folder: Self.folder, variable: { variables?[$0] }, read: read)
        sources.hiddenValues = settings?.stack.variables.values.filter(\.isHidden).map(\.value) ?? []
        let project = try Project(Project.Request(files: [Self.mainFile], name: name), from: sources)
        guard !project.services.isEmpty else {
            throw ComposeError("the file has no services, or only those of profiles that are off", at: nil)
        }
        let definition = try StackDefinition(name, of: project, from: sources, settings: settings)
        for service in definition.stack.services { try checkMounts(of: service, in: definition.stack) }
        return definition
    }

    private func read(_ path: String, limit: Int) throws -> [UInt8]? {
        guard let name = path.after(bytes: Self.folder + "/").map(String.init),
            let text = name == Self.mainFile ? compose : files?[name]
        else { return nil }
        guard text.utf8.count <= limit else { throw ComposeError("it has more than \(limit) bytes", at: nil) }
        return Array(text.utf8)
    }

    /// A text sends no files to the nodes. So a relative path must be a place for data, which begins empty.
    private func checkMounts(of service: StackService, in stack: Stack) throws(ComposeError) {
        for mount in service.spec.taskTemplate.containerSpec?.mounts ?? [] where mount.type == .bind {
            guard let source = mount.source, stack.relativeSources[source] != nil else { continue }
            let hasFiles = (files ?? [:]).keys.contains { "\(Self.folder)/\($0)/".hasPrefix(bytes: source + "/") }
            guard hasFiles || !stack.writes(to: source) else { continue }
            throw ComposeError(
                "service \(service.key): the mount at \(mount.target) needs the files of a relative path, which a text cannot send. "
                    + "Use a config, or deploy with 'clusterctl stack deploy'",
                at: service.place(of: .mount(mount.target)))
        }
    }

    enum CodingKeys: String, CodingKey {
        case compose = "Compose"
        case variables = "Variables"
        case files = "Files"
        case prunes = "Prune"
        case replaces = "Replaces"
    }
}
