import APIClient
import Platform

/// The files of the project in a checkout, for finding out how it is built. A file that cannot be read counts as empty.
struct ProjectTree {
    private static let fileLimit = 2 << 20

    let checkout: Checkout
    /// The absolute path of the project's folder.
    let path: String

    /// Whether the project has a file at this relative path.
    func has(_ name: String) -> Bool { checkout.contains("\(path)/\(name)") && !Files.isDirectory("\(path)/\(name)") }

    /// The names in a folder, sorted; none if there is no such folder.
    func list(_ folder: String) -> [String] {
        checkout.contains("\(path)/\(folder)") ? ((try? Files.list("\(path)/\(folder)")) ?? []).sorted() : []
    }

    func read(_ name: String, limit: Int = fileLimit) throws -> [UInt8]? {
        try checkout.read("\(path)/\(name)", limit: limit)
    }

    func text(_ name: String) -> String {
        String(decoding: SavedText.withoutMark((try? read(name)) ?? []), as: UTF8.self)
    }

    /// Whether a file contains one of these texts.
    func mentions(_ texts: [String], in name: String) -> Bool {
        let content = text(name)
        return texts.contains { content.cut(bytes: $0).after != nil }
    }

    func json(_ name: String) -> JSONValue? { try? JSON.decode(JSONValue.self, from: Array(text(name).utf8)) }

    /// The rest of the first line of a file that begins with this word, without a `=` and a comment.
    func value(of word: String, in name: String) -> String? {
        text(name).lines.lazy.compactMap { line in
            guard let rest = String(line).trimmed.after(bytes: word), let next = rest.utf8.first,
                " \t=\"'".utf8.contains(next)
            else { return nil }
            let value = String(rest.cut(byte: "#").before).trimmed
            return String(value.after(bytes: "=") ?? value[...]).trimmed
        }.first
    }
}

extension String {
    /// Whether this name from a repository can stand in a command without quotes.
    var isShellWord: Bool {
        utf8.first?.isAlphanumeric == true && utf8.allSatisfy { $0.isAlphanumeric || "-_".utf8.contains($0) }
    }

    /// The text between its first two quotes, single or double; nil if it has none.
    var firstQuoted: String? {
        let parts = utf8.split(omittingEmptySubsequences: false) { $0 == UInt8(ascii: "\"") || $0 == UInt8(ascii: "'") }
        return parts.count > 2 ? String(parts[1]) : nil
    }
}
