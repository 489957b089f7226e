/// The suites and test functions that a tree declares, to find those that a page names in vain.
struct TestNames {
    /// The functions of the files that declare or extend a suite, by suite.
    private var functions: [Substring: Set<Substring>] = [:]
    /// Folders below `Tests`, whose names look like those of suites.
    private var targets: Set<String> = []

    init(_ files: [SourceFile]) {
        for file in files {
            targets.insert(file.module)
            var (suites, names): ([Substring], Set<Substring>) = ([], [])
            for line in file.code {
                let words = line.utf8.split(separator: UInt8(ascii: " ")).map { Substring($0) }
                for (keyword, rest) in zip(words, words.dropFirst()) {
                    if keyword == "func" { names.insert(rest.prefix(while: Self.isInName)) }
                    if Self.typeKeywords.contains(keyword) { suites.append(rest.prefix(while: Self.isInName)) }
                }
            }
            for suite in suites where suite.hasSuffix("Tests") { functions[suite, default: []].formUnion(names) }
        }
    }

    private static let typeKeywords: Set<Substring> = ["struct", "class", "enum", "extension"]

    private static func isInName(_ character: Character) -> Bool {
        character.isLetter || character.isNumber || character == "_"
    }

    /// One line for each `SomeTests` or `SomeTests.function` of the page that does not exist. `PageCheck` looks for files and stories.
    func problems(of page: MarkdownPage) -> [String] {
        page.code.compactMap { span in
            guard let (suite, function) = Self.test(span.text), function != "swift", !targets.contains(span.text)
            else { return nil }
            if let known = functions[suite], function.map(known.contains) ?? true { return nil }
            return "\(page.path):\(span.line): `\(span.text)` is no test of the repository"
        }
    }

    /// The parts of `SomeTests` or `SomeTests.function`; nil for another text.
    static func test(_ text: String) -> (suite: Substring, function: Substring?)? {
        let parts = text.split(separator: ".", maxSplits: 1)
        guard let suite = parts.first, suite.hasSuffix("Tests"), suite != "Tests",
            parts.allSatisfy({ $0.allSatisfy(isInName) })
        else { return nil }
        return (suite, parts.dropFirst().first)
    }
}
