import APIClient
import HTTP
import Model
import Platform

/// The shared implementation of the secret and config commands.
enum FileCommands {
    static let createOptions: [Syntax.Option] = [
        .repeated("label", short: "l", "KEY=VALUE", "Label"),
        .value("template-driver", "golang", "Render the data as a Go template for each task"),
    ]
    static let listOptions: [Syntax.Option] = [
        .repeated("filter", short: "f", "KEY=VALUE", "Filter the list: id=ID, name=NAME or label=KEY=VALUE"),
        .flag("quiet", short: "q", "Print only IDs"),
    ]
    static let names = Syntax.Positional("NAME", "Name, ID or ID prefix", .many)

    static func create(_ kind: FileKind, _ arguments: Arguments, _ session: Session) async throws {
        let name = arguments.positionals[0]
        let spec = FileSpec(
            name: name, labels: try arguments.pairs("label") ?? [:], data: try data(kind, arguments.positionals[1]),
            templateDriver: arguments.value("template-driver"))
        if let newest = try await StoredFiles.load(kind, session.engine).versions(of: name).last {
            throw Failure(
                "the \(kind.rawValue) \(name) already exists" + (newest.number > 1 ? " (as \(newest.spec.name))" : ""),
                hint: "Run 'clusterctl \(kind.rawValue) update \(name) FILE' to change its value.")
        }
        session.console.line(try await create(kind, spec, session))
    }

    static func create(_ kind: FileKind, _ spec: FileSpec, _ session: Session) async throws -> String {
        try await session.engine.fetch(Created.self, [kind.plural, "create"], method: .post, json: spec).id
    }

    /// The bytes of a file, or of standard input where it is `-`; as many as may be.
    static func data(_ kind: FileKind, _ path: String) throws -> [UInt8] {
        let bytes = try Upload(path: path).bytes(upTo: FileKind.dataBytes)
        guard !bytes.isEmpty else { throw Failure("\(path) is empty: a \(kind.rawValue) must have at least one byte") }
        guard bytes.count < FileKind.dataBytes else {
            throw Failure("\(path) is too large: a \(kind.rawValue) must have less than \(FileKind.dataBytes) bytes")
        }
        return bytes
    }

    static func list(_ kind: FileKind, _ arguments: Arguments, _ session: Session) async throws {
        var filters: [String: [String]] = [:]
        for word in arguments.values("filter") {
            let pair = word.split(byte: "=", maxSplits: 1).map(String.init)
            guard pair.count == 2, ["id", "name", "label"].contains(pair[0]) else {
                throw arguments.invalid("filter", word, "id=..., name=... or label=...")
            }
            filters[pair[0], default: []].append(pair[1])
        }
        var query: [(String, String?)] = []
        if !filters.isEmpty { query.append(("filters", String(decoding: try JSON.encode(filters), as: UTF8.self))) }
        let files = try await session.engine.fetch([Fetched<StoredFile>].self, [kind.plural], query: query)
        let listing = listing(files, now: session.now)
        if arguments.flag("quiet") { session.console.write(listing.ids) } else { try session.show(listing) }
    }

    static func listing(_ files: [Fetched<StoredFile>], now: Timestamp) -> Listing {
        Listing(
            ["ID": "ID", "NAME": "Name", "CREATED": "CreatedAt", "UPDATED": "UpdatedAt"],
            rows: files.sorted { $0.value.spec.name < $1.value.spec.name }.map { file in
                let value = file.value
                return .init(
                    cells: [
                        value.id.shortened, value.spec.name, DurationText.ago(value.createdAt, now: now),
                        DurationText.ago(value.updatedAt, now: now),
                    ], object: file.raw, id: value.id)
            })
    }

    static func inspect(_ kind: FileKind, _ arguments: Arguments, _ session: Session) async throws {
        let files = try await StoredFiles.load(kind, session.engine)
        var objects: [JSONValue] = []
        for name in arguments.positionals {
            objects.append(try await session.engine.fetch(JSONValue.self, [kind.plural, try files.find(name).id]))
        }
        try session.show(objects)
    }

    /// The name of a file stands for all its versions; that of a later version, or an ID, for this one.
    static func remove(_ kind: FileKind, _ arguments: Arguments, _ session: Session) async throws {
        try await session.forEach(arguments.positionals) { name in
            let versions = try await StoredFiles.load(kind, session.engine).versions(of: name)
            guard versions.count > 1 || versions.first.map({ $0.spec.name != name }) == true else {
                try await session.engine.call(.delete, [kind.plural, name])
                return session.console.line(name)
            }
            let services = try await session.engine.fetch([Service].self, ["services"])
                .filter { service in versions.contains { $0.isUsed(as: kind, by: service.spec) } }.map {
                    $0.name ?? $0.id
                }
            guard services.isEmpty else {
                throw Failure(
                    "\(kind.rawValue) '\(name)' is in use by \(services.sorted().joined(separator: ", ")). Nothing was removed",
                    hint:
                        "'clusterctl \(kind.rawValue) update \(name) FILE --prune' removes versions that are no longer needed."
                )
            }
            for version in versions.reversed() {
                try await session.engine.call(.delete, [kind.plural, version.id])
                session.console.line(version.spec.name)
            }
        }
    }
}
