/// What a Markdown page refers to: its links, the code in its text, and the anchors that others can link to. Fenced code blocks
/// are left out, as they show commands and files of the reader's machine.
struct MarkdownPage {
    struct Reference: Equatable {
        var text: String
        /// From 1.
        var line: Int
    }

    /// Relative to the repository's root: `docs/benchmarks.md`.
    let path: String
    /// The targets of `[text](target)`.
    private(set) var links: [Reference] = []
    /// What stands between backticks.
    private(set) var code: [Reference] = []
    /// The headings, spelled as GitHub spells them in links.
    private(set) var anchors: Set<String> = []

    init(path: String, text: String) {
        self.path = path
        var isFenced = false
        var block: [Substring] = []
        var start = 1
        for (index, line) in text.split(separator: "\n", omittingEmptySubsequences: false).enumerated() {
            let content = line.drop { $0 == " " }
            let isFence = content.hasPrefix("```")
            if isFenced || isFence || Self.beginsBlock(content) {
                read(block.joined(separator: "\n"), from: start)
                block = []
            }
            if !isFenced, !isFence {
                if block.isEmpty { start = index + 1 }
                block.append(line)
            }
            if isFence { isFenced.toggle() }
        }
        read(block.joined(separator: "\n"), from: start)
    }

    /// A code span ends with its paragraph, list item or table row at the latest, so that one odd backtick harms no other.
    private static func beginsBlock(_ line: Substring) -> Bool {
        line.isEmpty || ["|", "#", "- ", "* "].contains { line.hasPrefix($0) }
    }

    private mutating func read(_ block: String, from line: Int) {
        func place(_ index: String.Index) -> Int { line + block[..<index].count { $0 == "\n" } }
        var prose = ""
        var rest = block[...]
        while let tick = rest.firstIndex(of: "`") {
            let fence = rest[tick...].prefix { $0 == "`" }
            prose += rest[..<tick]
            rest = rest[fence.endIndex...]
            guard let end = rest.firstRange(of: fence) else { break }
            code.append(Reference(text: String(rest[..<end.lowerBound]), line: place(fence.startIndex)))
            prose += "`" + rest[..<end.lowerBound].map { $0 == "\n" ? "\n" : " " } + "`"
            rest = rest[end.upperBound...]
        }
        prose += rest
        for match in prose.matches(of: #/\]\((?<target>[^()\s]+)(?:\s+"[^"]*")?\)/#) {
            let before = prose[..<match.range.lowerBound].count { $0 == "\n" }
            links.append(Reference(text: String(match.target), line: line + before))
        }
        if block.hasPrefix("#") { addAnchor(block.prefix { $0 != "\n" }.drop { $0 == "#" || $0 == " " }) }
    }

    /// Letters, digits, `-` and `_` stay, spaces become `-`; a heading that comes again gets a number.
    private mutating func addAnchor(_ heading: Substring) {
        let text = heading.replacing(#/\[(?<text>[^\]]*)\]\([^)]*\)/#) { $0.text }
        let anchor = String(
            text.lowercased().compactMap { character -> Character? in
                if character == " " { return "-" }
                return character.isLetter || character.isNumber || "-_".contains(character) ? character : nil
            })
        var number = 0
        while !anchors.insert(number == 0 ? anchor : "\(anchor)-\(number)").inserted { number += 1 }
    }
}
