import Platform

/// Reads a template: the part of Go's templates that configuration files need.
struct TemplateParser {
    private enum Limits {
        /// Blocks and brackets within each other.
        static let depth = 50
        /// Pipes and fields in one action. Each nests the expression before it.
        static let links = 100
    }

    private static let unsupported: Set<String> = ["define", "template", "block", "break", "continue"]

    private let pieces: [TemplateLexer.Piece]
    private let functions: [String: TemplateFunction]
    private var next = 0
    private var depth = 0
    /// Variables that can be seen, the innermost last.
    private var variables = [""]
    // The action that is being read.
    private var tokens: ArraySlice<TemplateToken> = []
    private var place = TemplatePlace()

    /// - Throws: `TemplateMistake` with the place of the first mistake.
    static func nodes(of text: String, _ dialect: TemplateDialect) throws(TemplateMistake) -> [TemplateNode] {
        var parser = TemplateParser(pieces: try TemplateLexer.pieces(of: text, dialect), functions: dialect.functions)
        let (nodes, end) = try parser.list()
        if let end { throw TemplateMistake(place: parser.place, message: "'{{ \(end) }}' belongs to no block") }
        return nodes
    }

    private init(pieces: [TemplateLexer.Piece], functions: [String: TemplateFunction]) {
        self.pieces = pieces
        self.functions = functions
    }

    // MARK: Blocks

    /// - Returns: the nodes up to `end` or `else`, and that word; its action is then the current one.
    private mutating func list() throws(TemplateMistake) -> ([TemplateNode], end: String?) {
        var nodes: [TemplateNode] = []
        while next < pieces.count {
            let piece = pieces[next]
            next += 1
            switch piece {
            case .text(let text): nodes.append(.text(text))
            case .action(let tokens, let place):
                self.tokens = tokens[...]
                self.place = place
                let links = tokens.count { if case .field = $0.kind { $0.isAttached } else { $0.kind == .symbol("|") } }
                guard links <= Limits.links else {
                    throw mistake("the action has more than \(Limits.links) pipes and fields")
                }
                if let word = takeWord(["end", "else"]) { return (nodes, word) }
                nodes.append(try action())
            }
        }
        return (nodes, nil)
    }

    private mutating func action() throws(TemplateMistake) -> TemplateNode {
        guard let first = tokens.first else { throw mistake("the action is empty") }
        if case .word(let word) = first.kind {
            if let kind = TemplateBlock.Kind(rawValue: word) {
                tokens.removeFirst()
                return .block(try block(kind))
            }
            if Self.unsupported.contains(word) { throw mistake("'\(word)' is not supported") }
        }
        if case .variable(let name) = first.kind, case .symbol(let symbol)? = tokens.dropFirst().first?.kind,
            symbol == ":=" || symbol == "="
        {
            if symbol == "=", !variables.contains(name) {
                throw mistake("there is no variable $\(name). Declare it with :=")
            }
            tokens = tokens.dropFirst(2)
            let value = try wholePipeline()
            if symbol == ":=" { variables.append(name) }
            return .assignment(name, value, isNew: symbol == ":=")
        }
        return .output(try wholePipeline())
    }

    private mutating func block(_ kind: TemplateBlock.Kind) throws(TemplateMistake) -> TemplateBlock {
        try enter()
        defer { depth -= 1 }
        let start = place
        let outside = variables.count
        let declared = declaration(upTo: kind == .range ? 2 : 1)
        var block = TemplateBlock(kind: kind, variables: declared, subject: try wholePipeline())
        variables += declared
        defer { variables.removeLast(variables.count - outside) }
        var end: String?
        (block.body, end) = try list()
        variables.removeLast(variables.count - outside - declared.count)
        if end == "else" {
            if let word = takeWord(["if", "with"]), let kind = TemplateBlock.Kind(rawValue: word) {
                // It ends with the outer one: there is a single `end`.
                block.otherwise = [.block(try self.block(kind))]
                return block
            }
            guard tokens.isEmpty else { throw mistake("only 'if' or 'with' may follow 'else'") }
            (block.otherwise, end) = try list()
        }
        guard end == "end" else {
            throw end == nil
                ? TemplateMistake(place: start, message: "'\(kind.rawValue)' has no '{{ end }}'")
                : mistake("there is a second 'else'")
        }
        guard tokens.isEmpty else { throw mistake("nothing may follow 'end'") }
        return block
    }

    /// `$x :=` or `$index, $value :=` before what they stand for.
    private mutating func declaration(upTo limit: Int) -> [String] {
        var names: [String] = []
        var rest = tokens
        while names.count < limit, case .variable(let name)? = rest.first?.kind {
            rest.removeFirst()
            names.append(name)
            guard case .symbol(let symbol)? = rest.popFirst()?.kind else { return [] }
            if symbol == ":=" {
                tokens = rest
                return names
            }
            if symbol != "," { return [] }
        }
        return []
    }

    // MARK: Expressions

    private mutating func wholePipeline() throws(TemplateMistake) -> TemplateExpression {
        let value = try pipeline()
        if let token = tokens.first { throw TemplateMistake(place: token.place, message: "this belongs to no block") }
        return value
    }

    /// Commands with `|` between them: the value of each is the last argument of the next.
    private mutating func pipeline() throws(TemplateMistake) -> TemplateExpression {
        try enter()
        defer { depth -= 1 }
        var value = try command(input: nil)
        while takeSymbol("|") { value = try command(input: value) }
        return value
    }

    private mutating func command(input: TemplateExpression?) throws(TemplateMistake) -> TemplateExpression {
        guard let first = tokens.first else { throw mistake("a value is missing") }
        if case .word(let name) = first.kind, Self.constants[name] == nil {
            tokens.removeFirst()
            var arguments: [TemplateExpression] = []
            while let token = tokens.first, token.kind != .symbol("|"), token.kind != .symbol(")") {
                arguments.append(try operand())
            }
            return try call(name, arguments + (input.map { [$0] } ?? []), at: first.place)
        }
        let value = try operand()
        if input != nil { throw TemplateMistake(place: first.place, message: "a function must follow '|'") }
        if let token = tokens.first, token.kind != .symbol("|"), token.kind != .symbol(")") {
            throw TemplateMistake(place: token.place, message: "only a function can have arguments")
        }
        return value
    }

    private static let constants: [String: TemplateValue] = [
        "true": .truth(true), "false": .truth(false), "nil": .null,
    ]

    private mutating func operand() throws(TemplateMistake) -> TemplateExpression {
        guard let token = tokens.popFirst() else { throw mistake("a value is missing") }
        var value: TemplateExpression
        switch token.kind {
        case .text(let text): value = TemplateExpression(kind: .literal(.text(text)), place: token.place)
        case .number(let number): value = TemplateExpression(kind: .literal(number), place: token.place)
        case .dot: value = TemplateExpression(kind: .dot, place: token.place)
        case .field(let name):
            let dot = TemplateExpression(kind: .dot, place: token.place)
            value = TemplateExpression(kind: .field(dot, name), place: token.place)
        case .variable(let name):
            guard variables.contains(name) else {
                throw TemplateMistake(place: token.place, message: "there is no variable $\(name)")
            }
            value = TemplateExpression(kind: .variable(name), place: token.place)
        case .word(let name):
            if let constant = Self.constants[name] {
                value = TemplateExpression(kind: .literal(constant), place: token.place)
            } else {
                value = try call(name, [], at: token.place)
            }
        case .symbol("("):
            value = try pipeline()
            guard takeSymbol(")") else { throw TemplateMistake(place: token.place, message: "'(' has no ')'") }
        case .symbol(let symbol):
            throw TemplateMistake(place: token.place, message: "'\(symbol)' has no meaning here")
        }
        while let token = tokens.first, token.isAttached, case .field(let name) = token.kind {
            tokens.removeFirst()
            value = TemplateExpression(kind: .field(value, name), place: token.place)
        }
        return value
    }

    private func call(
        _ name: String, _ arguments: [TemplateExpression], at place: TemplatePlace
    ) throws(TemplateMistake) -> TemplateExpression {
        guard let function = functions[name] else {
            let near = Suggestion.nearest(to: name, among: functions.keys.sorted())
            throw TemplateMistake(
                place: place, message: "there is no function '\(name)'" + (near.map { ". Did you mean '\($0)'?" } ?? "")
            )
        }
        guard function.arguments.contains(arguments.count) else {
            let least = function.arguments.lowerBound
            throw TemplateMistake(
                place: place,
                message: "'\(name)' needs \(function.usage), not \(arguments.count) argument"
                    + (arguments.count == 1 ? "" : "s") + (arguments.count < least ? ". One is missing" : ""))
        }
        return TemplateExpression(kind: .call(function, arguments), place: place)
    }

    // MARK: Tokens

    private mutating func takeWord(_ words: [String]) -> String? {
        guard case .word(let word)? = tokens.first?.kind, words.contains(word) else { return nil }
        tokens.removeFirst()
        return word
    }

    private mutating func takeSymbol(_ symbol: String) -> Bool {
        guard tokens.first?.kind == .symbol(symbol) else { return false }
        tokens.removeFirst()
        return true
    }

    private mutating func enter() throws(TemplateMistake) {
        depth += 1
        if depth > Limits.depth { throw mistake("there are more than \(Limits.depth) levels") }
    }

    private func mistake(_ message: String) -> TemplateMistake { TemplateMistake(place: place, message: message) }
}
