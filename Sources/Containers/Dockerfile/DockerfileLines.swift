import DockerAPI
import Platform

/// Splits a Dockerfile into statements. Handles parser directives, comments, continuation lines and here-documents.
///
/// Source: Dockerfile reference, "Format" and "Here-documents".
package struct DockerfileLines {
    /// A here-document of a statement.
    package struct Document: Equatable, Sendable {
        /// Behind `<<`, without quotes.
        package var name: String
        package var content: String
        /// Whether variables in it are replaced: its name has no quotes.
        package var isExpanded: Bool
    }

    /// One instruction, its lines joined.
    package struct Statement: Equatable, Sendable {
        /// Of its first line, from 1 on.
        package var line: Int
        package var text: String
        var documents: [Document] = []
    }

    package enum Limits {
        package static let bytes = 2 << 20
        static let statements = 10_000
        /// Here-documents of one statement.
        static let documents = 100
    }

    private static let newline = UInt8(ascii: "\n")
    private static let hash = UInt8(ascii: "#")

    private let file: String
    private let lines: [ArraySlice<UInt8>]
    private var next = 0
    /// Ends a line that goes on, and takes the meaning of the character behind it.
    package private(set) var escape = UInt8(ascii: "\\")
    package private(set) var statements: [Statement] = []

    package init(_ bytes: [UInt8], file: String) throws(DockerfileError) {
        self.file = file
        guard bytes.count <= Limits.bytes else {
            throw DockerfileError(file: file, line: 1, message: "the file is larger than \(Limits.bytes) bytes")
        }
        do { lines = try BuildText.lines(of: bytes) } catch {
            throw DockerfileError(file: file, line: error.line, message: error.message)
        }
        try readDirectives()
        while let statement = try readStatement() {
            guard statements.count < Limits.statements else {
                throw failure("more than \(Limits.statements) instructions", at: statement.line)
            }
            statements.append(statement)
        }
    }

    private func failure(_ message: String, at line: Int) -> DockerfileError {
        DockerfileError(file: file, line: line, message: message)
    }

    // MARK: Directives

    /// `# escape=X` and `# syntax=NAME` count only before everything else. The syntax is this parser's, whatever is asked for.
    private mutating func readDirectives() throws(DockerfileError) {
        var seen: Set<String> = []
        while next < lines.count, let (name, value) = Self.directive(lines[next]) {
            next += 1
            guard ["escape", "syntax", "check"].contains(name) else { continue }
            guard seen.insert(name).inserted else {
                throw failure("only one \(name) parser directive can be used", at: next)
            }
            guard name == "escape" else { continue }
            guard value == "\\" || value == "`", let byte = value.utf8.first else {
                throw failure("invalid escape character '\(value.prefix(20))': it must be ` or \\", at: next)
            }
            escape = byte
        }
    }

    private static func directive(_ line: ArraySlice<UInt8>) -> (String, String)? {
        let text = ByteText.trimmed(line)
        guard text.first == hash, let equals = text.firstIndex(of: UInt8(ascii: "=")) else { return nil }
        let name = ByteText.trimmed(text[..<equals].dropFirst())
        let value = ByteText.trimmed(text[(equals + 1)...])
        guard let first = name.first, first.isLetter, !value.isEmpty,
            name.allSatisfy({ $0.isAlphanumeric })
        else { return nil }
        return (String(decoding: name, as: UTF8.self).lowercased(), String(decoding: value, as: UTF8.self))
    }

    // MARK: Statements

    private mutating func readStatement() throws(DockerfileError) -> Statement? {
        while next < lines.count {
            let line = lines[next].drop(while: ByteText.isSpace)
            next += 1
            if line.isEmpty || line.first == Self.hash { continue }
            let number = next
            var (text, goesOn) = continued(line)
            while goesOn, next < lines.count {
                let line = lines[next]
                next += 1
                let content = line.drop(while: ByteText.isSpace)
                // Comments and empty lines within an instruction are no part of it.
                if content.isEmpty || content.first == Self.hash { continue }
                let (more, end) = continued(line)
                text += more
                goesOn = end
            }
            var statement = Statement(line: number, text: String(decoding: ByteText.trimmed(text[...]), as: UTF8.self))
            statement.documents = try documents(of: statement)
            return statement
        }
        return nil
    }

    /// A line without the escape at its end, and whether there was one. A doubled escape is none.
    private func continued(_ line: ArraySlice<UInt8>) -> ([UInt8], Bool) {
        let end = line.lastIndex { $0 != 0x20 && $0 != 0x09 }
        guard let end, line[end] == escape, end == line.startIndex || line[end - 1] != escape else {
            return (Array(line), false)
        }
        return (Array(line[..<end]), true)
    }

    // MARK: Here-documents

    private static let keywords: Set<String> = ["run", "copy", "add"]

    private mutating func documents(of statement: Statement) throws(DockerfileError) -> [Document] {
        var words = ShellWords.split(statement.text, escape: escape)
        var keyword = words.first?.lowercased()
        if keyword == "onbuild" {
            words.removeFirst()
            keyword = words.first?.lowercased()
        }
        guard let keyword, Self.keywords.contains(keyword) else { return [] }
        var found: [Document] = []
        for word in words.dropFirst() {
            guard let mark = HereDocumentMark(word, escape: escape) else { continue }
            guard found.count < Limits.documents else {
                throw failure("more than \(Limits.documents) here-documents", at: statement.line)
            }
            found.append(try document(mark, at: statement.line))
        }
        return found
    }

    private mutating func document(_ mark: HereDocumentMark, at line: Int) throws(DockerfileError) -> Document {
        var content: [UInt8] = []
        let end = Array(mark.name.utf8)
        while next < lines.count {
            let line = mark.dropsTabs ? lines[next].drop { $0 == 0x09 } : lines[next]
            next += 1
            if line.elementsEqual(end) {
                return Document(
                    name: mark.name, content: String(decoding: content, as: UTF8.self), isExpanded: mark.isExpanded)
            }
            content += line + [Self.newline]
        }
        throw failure("the here-document <<\(mark.name.prefix(80)) is not terminated", at: line)
    }
}

/// A word that begins a here-document: `<<EOF`, `<<-EOF`, `3<<"EOF"`.
package struct HereDocumentMark: Equatable {
    var name: String
    var dropsTabs: Bool
    var isExpanded: Bool

    package init?(_ word: String, escape: UInt8) {
        var rest = word.utf8.drop(while: \.isDigit)
        guard rest.starts(with: "<<".utf8) else { return nil }
        rest = rest.dropFirst(2)
        dropsTabs = rest.first == UInt8(ascii: "-")
        if dropsTabs { rest = rest.dropFirst() }
        guard !rest.isEmpty, !rest.contains(UInt8(ascii: "<")) else { return nil }
        let text = String(Substring(rest))
        let expansion = WordExpansion(escape: escape, keepsVariables: true) { _ in nil }
        guard let name = try? expansion.expand(text) else { return nil }
        self.name = name
        isExpanded = name == text
    }
}
