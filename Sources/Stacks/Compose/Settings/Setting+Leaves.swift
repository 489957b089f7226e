import Platform
import YAML

/// A project as a flat list of values, for comparisons.
extension Setting {
    /// A value that a later file replaces as a whole: a scalar, a command, an entry of a list, a secret or a config.
    struct Leaf {
        /// The keys that lead to it.
        let path: [String]
        /// What tells an entry of a list from the others; nil for other values.
        var entry: String?
        let value: Setting

        /// Identifies it within its project, without showing any value.
        var id: String { Digest.mark(of: (path + [entry ?? ""]).joined(separator: "\n")) }
    }

    /// The setting in one line, as in YAML's flow style but without quotes.
    var line: String {
        switch content {
        case .scalar(let scalar): isNull ? "null" : scalar.text
        case .list(let list): "[" + list.map(\.line).joined(separator: ", ") + "]"
        case .fields(let fields): "{" + fields.entries.map { "\($0): \($1.line)" }.joined(separator: ", ") + "}"
        }
    }

    /// The leaves of a project in the order of its text. Empty mappings and bare declarations of objects have none.
    func leaves(as shape: Shape = .project, below path: [String] = []) -> [Leaf] {
        let isObject = path.count == 2 && Shape.sections.contains(path[0])
        if isObject, isNull { return [] }
        if isObject, ["secrets", "configs"].contains(path[0]) { return [Leaf(path: path, value: self)] }
        if case .list(_, let entries) = shape, let list {
            return list.map { Leaf(path: path, entry: $0.identity(as: entries), value: $0) }
        }
        guard let fields else { return [Leaf(path: path, value: self)] }
        return fields.entries.flatMap { key, value in
            let inner: Shape =
                switch shape {
                case .mapping(let shapes, _): shapes[key] ?? .anything
                case .named(let shape, _): shape
                default: .anything
                }
            return value.leaves(as: inner, below: path + [key])
        }
    }
}

extension Digest {
    /// A short digest that tells whether a text has changed.
    package static func mark(of text: String) -> String { hex(sha256(Array(text.utf8)).prefix(12)) }
}
