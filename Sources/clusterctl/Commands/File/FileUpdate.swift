import APIClient
import HTTP
import Model

/// Gives a secret or config another value: as another object, its next version, which the services that use it are brought to.
enum FileUpdate {
    static func options(_ kind: FileKind) -> [Syntax.Option] {
        [
            .repeated("label-add", "KEY=VALUE", "Label to add or change"),
            .repeated("label-rm", "KEY", "Label to remove"),
            .flag("prune", "Remove old versions that no service uses or can roll back to"),
        ] + ConvergenceWait.options
    }

    static func notes(_ kind: FileKind) -> [String] {
        [
            """
            The data of a \(kind.rawValue) is immutable. A new value creates a new version, NAME.2, NAME.3 and so on, and
            updates every service that uses NAME, following its update policy. The path of the file in the containers stays
            the same. clusterctl uses the newest version of NAME. 'clusterctl service rollback' returns a service to the
            previous version.
            """
        ]
    }

    static func run(_ kind: FileKind, _ arguments: Arguments, in session: Session) async throws {
        let newest = try await StoredFiles.load(kind, session.engine).find(arguments.positionals[0])
        var labels = (newest.spec.labels ?? [:]).merging(try arguments.pairs("label-add") ?? [:]) { $1 }
        for name in arguments.values("label-rm") { labels[name] = nil }
        guard let path = arguments.positionals.dropFirst().first else {
            guard arguments.flag("label-add") || arguments.flag("label-rm") else {
                throw arguments.usage("missing argument FILE. Only --label-add and --label-rm work without it")
            }
            try await session.engine.call(
                .post, [kind.plural, newest.id, "update"], query: [("version", "\(newest.version.index)")],
                json: FileSpec(name: newest.spec.name, labels: labels))
            return session.console.line(newest.spec.name)
        }
        let data = try FileCommands.data(kind, path)
        let number = newest.number + 1
        labels[Label.versionOf.name] = newest.baseName
        labels[Label.version.name] = "\(number)"
        let name = "\(newest.baseName).\(number)"
        let id = try await FileCommands.create(
            kind, FileSpec(name: name, labels: labels, data: data, templateDriver: newest.spec.templating?.name),
            session)
        session.console.line("\(name) created (\(id))")
        try await roll(kind, newest.baseName, to: (id, name, number), arguments, session)
        if arguments.flag("prune") { try await prune(kind, newest.baseName, before: number, session) }
    }

    /// Brings the services that use an earlier version of it to that one; all are told before any is waited for. Somebody else may have
    /// made a later one meanwhile.
    private static func roll(
        _ kind: FileKind, _ base: String, to new: (id: String, name: String, number: Int), _ arguments: Arguments,
        _ session: Session
    ) async throws {
        let known = try await StoredFiles.load(kind, session.engine).versions(of: base)
        let former = known.filter { $0.number <= new.number && $0.id != new.id }
        if kind == .secret { try await VolumeSecrets.replace(former, by: new.name, in: session) }
        let versions = Set(former.map(\.id))
        let services = try await session.engine.fetch([Service].self, ["services"])
            .filter { service in former.contains { $0.isUsed(as: kind, by: service.spec) } }
            .sorted { ($0.name ?? "") < ($1.name ?? "") }
        for service in services {
            try await Retry.outOfSequence {
                let current = try await session.engine.fetch(
                    Service.self, ["services", service.id], query: [("insertDefaults", "false")])
                guard var container = current.spec.taskTemplate.containerSpec else { return }
                let references = kind.references(container).map { reference in
                    versions.contains(reference.id ?? "") ? kind.reference(new.id, new.name, reference.file) : reference
                }
                kind.set(references, in: &container)
                var spec = current.spec
                spec.taskTemplate.containerSpec = container
                kind.rename(inRoutesOf: &spec) { name in former.contains { $0.spec.name == name } ? new.name : name }
                try await current.update(to: spec, session)
            }
            session.console.line("\(service.name ?? service.id) updated")
        }
        try await ConvergenceWait.run(services.map(\.id), arguments, in: session)
    }

    private static func prune(_ kind: FileKind, _ base: String, before number: Int, _ session: Session) async throws {
        let services = try await session.engine.fetch([Service].self, ["services"])
        for version in try await StoredFiles.load(kind, session.engine).versions(of: base) where version.number < number
        {
            let isUsed = services.contains {
                version.isUsed(as: kind, by: $0.spec) || version.isUsed(as: kind, by: $0.previousSpec)
            }
            guard !isUsed else { continue }
            try await session.engine.call(.delete, [kind.plural, version.id])
            session.console.line("\(version.spec.name) removed")
        }
    }
}
