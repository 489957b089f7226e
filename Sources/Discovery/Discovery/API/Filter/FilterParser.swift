import DockerAPI
import HTTP
import Platform

/// Reads a filter expression. `or` binds weaker than `and`, `not` binds strongest.
struct FilterParser {
    enum Limits {
        static let bytes = 8_192
        /// Parentheses and `not` inside each other.
        static let depth = 64
    }

    private var lexer: FilterLexer
    private var token: FilterLexer.Token?
    private var depth = 0

    /// - Throws: `HTTPError` 400 that says what is wrong, and where.
    static func parse(_ text: String) throws(HTTPError) -> FilterExpression {
        guard text.utf8.count <= Limits.bytes else {
            throw HTTPError(.badRequest, "the filter is longer than \(Limits.bytes) bytes")
        }
        var parser = FilterParser(lexer: FilterLexer(text))
        try parser.advance()
        let expression = try parser.alternatives()
        guard parser.token == nil else { throw parser.lexer.mistake("'and', 'or' or the end") }
        return expression
    }

    private init(lexer: FilterLexer) { self.lexer = lexer }

    private mutating func advance() throws(HTTPError) { token = try lexer.next() }

    /// Goes on behind the word if it comes next.
    private mutating func skip(_ word: String) throws(HTTPError) -> Bool {
        guard token?.isWord(word) == true else { return false }
        try advance()
        return true
    }

    private mutating func alternatives() throws(HTTPError) -> FilterExpression {
        var parts = [try conditions()]
        while try skip("or") { parts.append(try conditions()) }
        return parts.count == 1 ? parts[0] : .any(parts)
    }

    private mutating func conditions() throws(HTTPError) -> FilterExpression {
        var parts = [try condition()]
        while try skip("and") { parts.append(try condition()) }
        return parts.count == 1 ? parts[0] : .all(parts)
    }

    private mutating func condition() throws(HTTPError) -> FilterExpression {
        depth += 1
        defer { depth -= 1 }
        guard depth <= Limits.depth else { throw HTTPError(.badRequest, "the filter is nested too deeply") }
        if try skip("not") { return .not(try condition()) }
        guard token == .open else { return .match(try match()) }
        try advance()
        let expression = try alternatives()
        guard token == .close else { throw lexer.mistake("')'") }
        try advance()
        return expression
    }

    // MARK: Comparisons

    private mutating func match() throws(HTTPError) -> FilterMatch {
        guard let first = token else { throw lexer.mistake("a comparison") }
        try advance()
        if token == .equal || token == .notEqual {
            let isNegated = token == .notEqual
            try advance()
            return FilterMatch(
                selector: try selector(first), operation: .equals(try value()), isNegated: isNegated)
        }
        if try skip("is") {
            let isNegated = try skip("not")
            guard try skip("empty") else { throw lexer.mistake("'empty'") }
            return FilterMatch(selector: try selector(first), operation: .isEmpty, isNegated: isNegated)
        }
        let isNegated = try skip("not")
        if try skip("in") {
            guard let container = token else { throw lexer.mistake("a selector") }
            try advance()
            return FilterMatch(
                selector: try selector(container), operation: .contains(try text(first)), isNegated: isNegated)
        }
        if try skip("contains") {
            return FilterMatch(
                selector: try selector(first), operation: .contains(try value()), isNegated: isNegated)
        }
        if try skip("matches") {
            let pattern = try RegularExpression(consul: try value())
            return FilterMatch(selector: try selector(first), operation: .matches(pattern), isNegated: isNegated)
        }
        throw lexer.mistake("an operator (==, !=, in, contains, matches, is empty)")
    }

    private func selector(_ token: FilterLexer.Token) throws(HTTPError) -> [String] {
        guard case .word(let path, _) = token else { throw lexer.mistake("a selector such as Service.Tags") }
        return path
    }

    private mutating func value() throws(HTTPError) -> String {
        guard let token else { throw lexer.mistake("a value") }
        let text = try text(token)
        try advance()
        return text
    }

    private func text(_ token: FilterLexer.Token) throws(HTTPError) -> String {
        switch token {
        case .value(let text), .word(_, let text): return text
        case .open, .close, .equal, .notEqual: throw lexer.mistake("a value")
        }
    }
}
