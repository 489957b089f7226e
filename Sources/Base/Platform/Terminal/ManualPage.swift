/// A reference page that is written once and printed as a man page or as Markdown.
///
/// Text in single quotes, such as `'clusterctl node ls'`, is set as code.
public struct ManualPage: Sendable {
    /// Formats of a page; the raw value is the word that users type.
    public enum Format: String, CaseIterable, Sendable {
        case man, markdown
    }

    /// An option, a command, a variable or a file, and what it means.
    public struct Entry: Sendable {
        public let term: String
        public let text: String

        public init(_ term: String, _ text: String) {
            self.term = term
            self.text = text
        }
    }

    /// A part of a page, in the order of reading.
    public enum Block: Sendable {
        case section(String)
        case subsection(String)
        case paragraph(String)
        /// Lines that keep their breaks and indentation.
        case code(String)
        /// A list with a heading for its two columns, such as "Option" and "Description".
        case entries([Entry], headings: (String, String))
    }

    /// The program's name, which is the page's title.
    public let name: String
    /// The section of the manual: 1 for commands of users, 8 for those of administrators.
    public let section: Int
    public let summary: String
    public let version: String
    public let blocks: [Block]

    public init(name: String, section: Int, summary: String, version: String, blocks: [Block]) {
        self.name = name
        self.section = section
        self.summary = summary
        self.version = version
        self.blocks = blocks
    }

    /// The page as text that ends with a line break.
    public func text(_ format: Format) -> String {
        switch format {
        case .man: RoffWriter.text(self)
        case .markdown: MarkdownWriter.text(self)
        }
    }

    /// A piece of a paragraph.
    enum Span: Equatable {
        case plain(String)
        case code(String)
    }

    /// Splits a paragraph at quoted words. An apostrophe within a word, or after one, quotes nothing.
    static func spans(_ text: String) -> [Span] {
        var spans: [Span] = []
        var plain = ""
        var rest = text[...]
        while let character = rest.first {
            let startsWord = plain.last.map { !$0.isLetter && !$0.isNumber } ?? true
            if character == "'", startsWord, let end = closingQuote(rest.dropFirst()) {
                if !plain.isEmpty { spans.append(.plain(plain)) }
                spans.append(.code(String(rest[rest.index(after: rest.startIndex)..<end])))
                plain = ""
                rest = rest[rest.index(after: end)...]
            } else {
                plain.append(character)
                rest.removeFirst()
            }
        }
        if !plain.isEmpty { spans.append(.plain(plain)) }
        return spans
    }

    private static func closingQuote(_ text: Substring) -> String.Index? {
        text.indices.first { index in
            guard text[index] == "'", index != text.startIndex else { return false }
            let next = text.index(after: index)
            return next == text.endIndex || !(text[next].isLetter || text[next].isNumber)
        }
    }
}

/// Writes a page in the `man` macros of roff; see man(7).
private enum RoffWriter {
    static func text(_ page: ManualPage) -> String {
        // No date: the same sources give the same page.
        var lines = [
            ".TH \(page.name.uppercased()) \(page.section) \"\" \"Martlet \(page.version)\" \"Martlet manual\"",
            ".SH NAME", "\(escaped(page.name)) \\- \(escaped(page.summary))",
        ]
        /// A heading begins a paragraph by itself.
        func begin() { if lines.last?.hasPrefix(".S") != true { lines.append(".PP") } }
        for block in page.blocks {
            switch block {
            case .section(let title): lines.append(".SH \(argument(title.uppercased()))")
            case .subsection(let title): lines.append(".SS \(argument(title))")
            case .paragraph(let text):
                begin()
                lines.append(line(text))
            case .code(let text):
                begin()
                lines += [".RS 4", ".nf"]
                lines += text.split(byte: "\n", omittingEmptySubsequences: false).map { guarded(escaped($0)) }
                lines += [".fi", ".RE"]
            case .entries(let entries, _):
                for entry in entries { lines += [".TP", "\\fB\(escaped(entry.term))\\fR", line(entry.text)] }
            }
        }
        return lines.joined(separator: "\n") + "\n"
    }

    private static func line(_ text: String) -> String {
        let words = ManualPage.spans(text).map { span in
            switch span {
            case .plain(let text): escaped(text)
            case .code(let text): "\\fB\(escaped(text))\\fR"
            }
        }
        return TextLayout.wrapped(words.joined()).split(byte: "\n").map(guarded).joined(separator: "\n")
    }

    /// A line that begins with a dot would be taken for a macro.
    private static func guarded(_ line: some StringProtocol) -> String {
        line.hasPrefix(".") ? "\\&\(line)" : String(line)
    }

    private static func argument(_ text: String) -> String { "\"\(escaped(text))\"" }

    /// Each of these has a meaning in roff, or is printed as a typographic character that cannot be pasted into a shell.
    private static func escaped(_ text: some StringProtocol) -> String {
        var result = ""
        for character in text {
            switch character {
            case "\\": result += "\\e"
            case "-": result += "\\-"
            case "'": result += "\\(aq"
            case "\"": result += "\\(dq"
            case "`": result += "\\(ga"
            case "^": result += "\\(ha"
            case "~": result += "\\(ti"
            default: result.append(character)
            }
        }
        return result
    }
}

/// Writes a page in GitHub's Markdown.
private enum MarkdownWriter {
    static func text(_ page: ManualPage) -> String {
        var parts = ["# \(page.name)", line(page.summary.prefix(1).uppercased() + page.summary.dropFirst() + ".")]
        for block in page.blocks {
            switch block {
            case .section(let title): parts.append("## \(title)")
            case .subsection(let title): parts.append("### \(title)")
            case .paragraph(let text): parts.append(line(text))
            case .code(let text): parts.append("```\n\(text)\n```")
            case .entries(let entries, let headings):
                // A bar would end the cell, also within code.
                let rows = entries.map { entry in
                    "| "
                        + [code(entry.term), line(entry.text)].map { $0.replacing("|", with: "\\|") }
                        .joined(separator: " | ") + " |"
                }
                parts.append(
                    (["| \(headings.0) | \(headings.1) |", "|---|---|"] + rows).joined(separator: "\n"))
            }
        }
        return parts.joined(separator: "\n\n") + "\n"
    }

    private static func line(_ text: String) -> String {
        ManualPage.spans(text).map { span in
            switch span {
            case .plain(let text): escaped(text)
            case .code(let text): code(text)
            }
        }.joined()
    }

    private static func code(_ text: String) -> String { text.contains(byte: "`") ? "`` \(text) ``" : "`\(text)`" }

    private static func escaped(_ text: String) -> String {
        var result = ""
        for character in text {
            if "\\`*<>[]".contains(character) { result.append("\\") }
            result.append(character)
        }
        return result
    }
}
