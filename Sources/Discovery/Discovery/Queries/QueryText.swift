import HTTP
import Model
import Platform

/// A text of a template, in which `${...}` stands for a part of the name that is asked for.
struct QueryText {
    private enum Part {
        case plain([UInt8])
        case full, prefix, suffix
        /// What a group of the template's pattern has taken; 0 for all of it.
        case group(Int)
    }

    private var parts: [Part] = []

    /// - Throws: `HTTPError` for what cannot stand there.
    init(_ text: String) throws(HTTPError) {
        let bytes = Array(text.utf8)
        var plain: [UInt8] = []
        var place = 0
        while place < bytes.count {
            let rest = bytes[place...]
            if rest.starts(with: "$${".utf8) {
                plain += Array("${".utf8)
                place += 3
            } else if rest.starts(with: "${".utf8) {
                guard let end = rest.firstIndex(of: UInt8(ascii: "}")) else { throw Self.mistake(text) }
                parts.append(.plain(plain))
                plain = []
                parts.append(try Self.part(String(decoding: bytes[(place + 2)..<end], as: UTF8.self)))
                place = end + 1
            } else {
                plain.append(bytes[place])
                place += 1
            }
        }
        parts.append(.plain(plain))
    }

    private static func part(_ expression: String) throws(HTTPError) -> Part {
        let expression = expression.words.joined(separator: "")
        switch expression {
        case "name.full": return .full
        case "name.prefix": return .prefix
        case "name.suffix": return .suffix
        // There are no network segments.
        case "agent.segment": return .plain([])
        default:
            guard let rest = expression.after(bytes: "match("), rest.hasSuffix(")"),
                let number = Int(String(rest.dropLast()))
            else { throw mistake("${\(expression)}") }
            return .group(number)
        }
    }

    private static func mistake(_ text: String) -> HTTPError {
        HTTPError.refusal(
            "Invalid prepared query: bad format '\(text.prefix(200))'. Templates can have ${name.full}, ${name.prefix}, "
                + "${name.suffix} and ${match(N)}")
    }

    func filled(for name: String, prefix: String, groups: [String]) -> String {
        var bytes: [UInt8] = []
        for part in parts {
            switch part {
            case .plain(let text): bytes += text
            case .full: bytes += Array(name.utf8)
            case .prefix: bytes += Array(prefix.utf8)
            case .suffix: bytes += Array(name.utf8.dropFirst(prefix.utf8.count))
            case .group(let number): if groups.indices.contains(number) { bytes += Array(groups[number].utf8) }
            }
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}

extension PreparedQuery {
    /// The template as a query for this name.
    ///
    /// - Parameter groups: what its pattern has taken of the name.
    /// - Throws: `HTTPError` for a text that is none of a template.
    func filled(for name: String, groups: [String]) throws(HTTPError) -> PreparedQuery {
        let prefix = queryName
        var selection = selection
        func fill(_ text: inout String) throws(HTTPError) {
            text = try QueryText(text).filled(for: name, prefix: prefix, groups: groups)
        }
        try fill(&selection.service)
        try fill(&selection.near)
        for index in selection.tags.indices { try fill(&selection.tags[index]) }
        for index in selection.ignoredChecks.indices { try fill(&selection.ignoredChecks[index]) }
        for key in selection.nodeMeta.keys { try fill(&selection.nodeMeta[key, default: ""]) }
        for key in selection.serviceMeta.keys { try fill(&selection.serviceMeta[key, default: ""]) }
        if template?.removesEmptyTags == true { selection.tags.removeAll(where: \.isEmpty) }
        var query = self
        query.selection = selection
        return query
    }
}
