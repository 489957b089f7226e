import Engine

/// Cache keys of steps. A key is stored on disk, so each field is written out here. A list becomes a key of its own, which keeps its
/// items apart from the next field.
extension BuildKey {
    /// Increase it when an unchanged instruction gives other files than in the last release.
    private static let version = "2"

    /// The key of a step.
    ///
    /// - Parameters:
    ///   - previous: identifies the result of the step before it.
    ///   - inputs: identify the files that it reads from the context, from stages and from servers.
    init(_ action: BuildGraph.Action, after previous: BuildKey, reading inputs: [String]) {
        let fields: [String]
        switch action {
        case .run(let run): fields = ["run", previous.text] + Self.fields(of: run)
        case .copy(let copy): fields = ["copy", copy.readsBase ? previous.text : ""] + Self.fields(of: copy)
        case .makeDirectory(let path, let owner): fields = ["directory", previous.text, path, owner]
        }
        self.init([Self.version, Self.list(inputs)] + fields)
    }

    private static func list(_ items: [String]) -> String { BuildKey(items).text }
    private static func flag(_ isSet: Bool) -> String { isSet ? "1" : "0" }

    private static func fields(of run: RunAction) -> [String] {
        [
            list(run.arguments), list(run.environment), run.workingDirectory, run.user, run.network ?? "",
            list(run.volumes),
            list(
                run.mounts.map {
                    list([$0.target, flag($0.isReadOnly)] + fields(of: $0.kind) + [$0.variable].compactMap(\.self))
                }),
        ]
    }

    private static func fields(of mount: RunAction.Mount.Kind) -> [String] {
        switch mount {
        case .bind(let path): ["bind", path]
        case .cache(let name, let isShared, let mode, let user, let group):
            ["cache", name, flag(isShared), String(mode), String(user), String(group)]
        case .temporary(let bytes): ["tmpfs", String(bytes ?? 0)]
        case .secret(let id, let isRequired, let mode, let user, let group):
            ["secret", id, flag(isRequired), String(mode), String(user), String(group)]
        case .agent(let id, let isRequired, let mode, let user, let group):
            ["ssh", id, flag(isRequired), String(mode), String(user), String(group)]
        case .script(let text): ["script", text]
        }
    }

    private static func fields(of copy: CopyAction) -> [String] {
        [
            list(copy.sources.map { list(fields(of: $0)) }), copy.target, copy.owner ?? "", copy.mode?.text ?? "",
            flag(copy.isLinked), flag(copy.keepsParents), flag(copy.unpacks), list(copy.excluded),
        ]
    }

    private static func fields(of source: CopyAction.Source) -> [String] {
        switch source {
        case .paths(let files, let pattern): [files == .context ? "context" : "stage", pattern]
        case .content(let name, let text): ["content", name, text]
        case .download(let url, let checksum): ["download", url, checksum ?? ""]
        case .repository(let url, let keepsGitFolder): ["git", url, flag(keepsGitFolder)]
        }
    }
}
