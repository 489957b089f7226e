import HTTP
package import Model

/// A secret or a config, as a command that handles both has it.
package typealias StoredFile = FileObject<EitherKind>

/// Either of the two: what is read of one is the same.
package enum EitherKind: FileObjectKind {
    package static let kind = AccessPolicy.Kind.any
    package static let hidesData = true
}

extension FileObject {
    /// The name without what its version adds.
    package var baseName: String { spec.labels?[Label.versionOf.name] ?? spec.name }

    /// Whether the containers or the routes of a specification use the file.
    package func isUsed(as kind: FileKind, by spec: ServiceSpec?) -> Bool {
        kind.references(spec?.taskTemplate.containerSpec).contains { $0.id == id }
            || kind.names(inRoutesOf: spec).contains(self.spec.name)
    }

    /// 1 for the object that was made first.
    package var number: Int {
        guard spec.labels?[Label.versionOf.name] != nil else { return 1 }
        return spec.labels?[Label.version.name].flatMap { Int($0) } ?? 1
    }
}

/// The secrets or the configs that there are.
package struct StoredFiles: Sendable {
    package let kind: FileKind
    package let all: [StoredFile]
    private let byBaseName: [String: [StoredFile]]
    private let byName: [String: StoredFile]

    package init(kind: FileKind, all: [StoredFile]) {
        self.kind = kind
        self.all = all
        byBaseName = Dictionary(grouping: all, by: \.baseName)
        byName = Dictionary(all.map { ($0.spec.name, $0) }) { first, _ in first }
    }

    package static func load(_ kind: FileKind, _ engine: EngineClient) async throws -> StoredFiles {
        StoredFiles(kind: kind, all: try await engine.fetch([StoredFile].self, [kind.plural]))
    }

    /// The object with exactly this name.
    package func named(_ name: String) -> StoredFile? { byName[name] }

    /// All versions of a name, the first one first.
    package func versions(of base: String) -> [StoredFile] {
        byBaseName[base, default: []].sorted { ($0.number, $0.id) < ($1.number, $1.id) }
    }

    /// Finds a file by the newest version of its name, by its exact name, or by its id.
    ///
    /// - Throws: `Failure` where there is none, or several.
    package func find(_ word: String) throws(Failure) -> StoredFile {
        if let newest = versions(of: word).last { return newest }
        if let exact = named(word) ?? all.first(where: { $0.id == word }) { return exact }
        let matches = word.isEmpty ? [] : all.filter { $0.id.hasPrefix(word) }
        guard matches.count <= 1 else { throw Failure("the ID prefix \(word) matches several \(kind.plural)") }
        guard let match = matches.first else {
            for file in all {
                // A stack appends a digest of the content to the name.
                guard let stack = file.spec.labels?[StackLabel.name], let dash = file.spec.name.lastIndex(of: "-"),
                    [word, "\(stack)_\(word)"].contains(String(file.spec.name[..<dash]))
                else { continue }
                throw Failure(
                    "\(kind.rawValue) not found: \(word)",
                    hint:
                        "The stack \(stack) has \(file.spec.name). To change it, edit its file or variable and deploy the stack again."
                )
            }
            throw Failure(
                "\(kind.rawValue) not found: \(word)",
                hint: "Run 'clusterctl \(kind.rawValue) ls' to list \(kind.plural), or "
                    + "'clusterctl \(kind.rawValue) create \(word) FILE' to create it.")
        }
        return match
    }
}
