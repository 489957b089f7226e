/// The words that can be completed at each place of a command line.
struct CompletionWords {
    struct Word {
        var text: String
        var help: String
    }

    /// Global options whose value may stand before the command.
    static let valued = Syntax.globals.filter { $0.placeholder != nil }.flatMap(\.spellings)

    /// Commands of one word, and nouns.
    let first: [Word]
    let verbs: [(noun: String, verbs: [Word])]
    /// The options of a command, after a shell pattern for its noun and verb.
    let options: [(pattern: String, options: [Word])]
    let globals = Self.words(Syntax.globals)

    init(_ syntaxes: [Syntax]) {
        let groups = syntaxes.reduce(into: [(noun: String, verbs: [Word])]()) { groups, syntax in
            guard syntax.path.count > 1 else { return }
            if groups.last?.noun != syntax.path[0] { groups.append((syntax.path[0], [])) }
            groups[groups.count - 1].verbs.append(Word(text: syntax.path[1], help: syntax.summary))
        }
        verbs = groups
        first =
            syntaxes.filter { $0.path.count == 1 }.map { Word(text: $0.path[0], help: $0.summary) }
            + groups.map { Word(text: $0.noun, help: $0.verbs.map(\.text).joined(separator: ", ")) }
        // A command of one word may be followed by an argument.
        options = syntaxes.map { syntax in
            let pattern = syntax.path.count == 1 ? "'\(syntax.path[0]) '*" : "'\(syntax.path.joined(separator: " "))'"
            return (pattern, Self.words(syntax.options))
        }
    }

    private static func words(_ options: [Syntax.Option]) -> [Word] {
        options.map { Word(text: "--" + $0.name, help: $0.help) }
    }
}
