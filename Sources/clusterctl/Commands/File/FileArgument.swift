import APIClient
import Model
import Platform

/// A secret or config as users write it for a service: `db`, `db:password`, or
/// `source=db,target=/etc/db.conf,uid=1000,gid=1000,mode=0400`.
enum FileArgument {
    /// Named, not found yet: the reference has no id.
    ///
    /// - Throws: `UsageError` that says what is wrong.
    static func parse(_ text: String, _ kind: FileKind) throws(UsageError) -> FileReference {
        guard text.contains(byte: "=") else {
            let parts = text.split(byte: ":", omittingEmptySubsequences: false).map(String.init)
            guard (1...2).contains(parts.count), parts.allSatisfy({ !$0.isEmpty }) else {
                throw invalid(text, kind, "use NAME, NAME:TARGET or source=NAME,target=TARGET,mode=0400")
            }
            return kind.reference(nil, parts[0], .init(name: parts.last ?? ""))
        }
        var source = ""
        var file = FileReference.File(name: "")
        for field in text.split(byte: ",") {
            let pair = field.split(byte: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
            let value = pair.count == 2 ? pair[1] : ""
            switch pair[0] {
            case "source", "src": source = value
            case "target", "dst", "destination": file.name = value
            case "env" where kind == .secret: file.variable = value
            case "uid": file.uid = try number(value, text, kind)
            case "gid": file.gid = try number(value, text, kind)
            case "mode":
                guard let mode = UInt32(value, radix: 8), mode <= 0o777 else {
                    throw invalid(text, kind, "mode must be octal, such as 0400, not '\(value)'")
                }
                file.mode = mode
            default:
                throw invalid(
                    text, kind,
                    "unknown field '\(pair[0])'. Fields are source, target, \(kind == .secret ? "env, " : "")uid, gid and mode"
                )
            }
        }
        guard !source.isEmpty else { throw invalid(text, kind, "source=NAME is missing") }
        if file.name.isEmpty, file.variable == nil { file.name = source }
        return kind.reference(nil, source, file)
    }

    private static func number(_ value: String, _ text: String, _ kind: FileKind) throws(UsageError) -> String {
        guard UInt32(value) != nil else { throw invalid(text, kind, "uid and gid must be numbers, not '\(value)'") }
        return value
    }

    private static func invalid(_ text: String, _ kind: FileKind, _ why: String) -> UsageError {
        UsageError("\(kind.rawValue) '\(text)': \(why)")
    }
}

extension ServiceSpec {
    /// The options that `setFiles` reads.
    static let fileOptions: [Syntax.Option] = [
        .repeated(
            "secret", "SECRET",
            "Secret as a file: NAME or source=NAME,target=FILE,uid=N,gid=N,mode=0400. As a variable: source=NAME,env=VARIABLE"
        ),
        .repeated(
            "config", "CONFIG", "Config to provide as a file: NAME or source=NAME,target=FILE,uid=N,gid=N,mode=0400"),
    ]
    /// The options that `editFiles` reads.
    static let fileEditOptions: [Syntax.Option] = [
        .repeated("secret-add", "SECRET", "Secret to add"),
        .repeated("secret-rm", "NAME", "Secret to remove"),
        .repeated("config-add", "CONFIG", "Config to add"),
        .repeated("config-rm", "NAME", "Config to remove"),
    ]

    /// Gives references that name a secret or config, as `spec(from:)` makes them, its id.
    mutating func findFiles(_ session: Session) async throws {
        try await findRouteFiles(session)
        for kind in [FileKind.secret, .config] {
            guard var container = taskTemplate.containerSpec else { return }
            let references = kind.references(container)
            guard references.contains(where: { $0.id == nil }) else { continue }
            let files = try await StoredFiles.load(kind, session.engine)
            kind.set(
                try references.map { reference in
                    guard reference.id == nil else { return reference }
                    let file = try files.find(reference.name ?? "")
                    return kind.reference(file.id, file.spec.name, reference.file)
                }, in: &container)
            taskTemplate.containerSpec = container
        }
    }

    /// Has routes name the newest versions of their secrets and configs. The managers refuse those that are missing.
    private mutating func findRouteFiles(_ session: Session) async throws {
        for kind in [FileKind.secret, .config] where !kind.names(inRoutesOf: self).isEmpty {
            let files = try await StoredFiles.load(kind, session.engine)
            kind.rename(inRoutesOf: &self) { files.versions(of: $0).last?.spec.name ?? $0 }
        }
    }

    /// Takes away what `--secret-rm` and `--config-rm` name, and adds what is to be added, in the place of what has its path.
    mutating func editFiles(with arguments: Arguments, _ session: Session) async throws {
        if arguments.flag("route-opt") || arguments.flag("label-add") { try await findRouteFiles(session) }
        for kind in [FileKind.secret, .config] {
            let (added, removed) = (arguments.values(kind.rawValue + "-add"), arguments.values(kind.rawValue + "-rm"))
            guard !added.isEmpty || !removed.isEmpty, var container = taskTemplate.containerSpec else { continue }
            let files = try await StoredFiles.load(kind, session.engine)
            var references = kind.references(container)
            for word in removed {
                let ids = Set(files.versions(of: word).map(\.id))
                let count = references.count
                references.removeAll { $0.name == word || $0.id == word || ids.contains($0.id ?? "") }
                guard references.count < count else {
                    throw Failure("\(name ?? "the service") does not use the \(kind.rawValue) \(word)")
                }
            }
            for word in added {
                let reference = try FileArgument.parse(word, kind)
                references.removeAll { $0.path ?? $0.file?.variable == reference.path ?? reference.file?.variable }
                references.append(reference)
            }
            kind.set(references, in: &container)
            taskTemplate.containerSpec = container
        }
        try await findFiles(session)
    }
}
