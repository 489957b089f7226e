import Testing

/// The documentation names only what exists.
@Suite struct PageTests {
    private static let pages = Repository.texts.filter { path, _ in
        path.hasSuffix(".md") && (path.hasPrefix("docs/") || path.wholeMatch(of: #/(Tests/)?[^/]+/#) != nil)
    }.map { MarkdownPage(path: $0.path, text: $0.text) }

    @Test func pagesNameOnlyFilesAndHeadingsThatExist() {
        #expect(Self.pages.contains { $0.path == "README.md" } && Self.pages.contains { $0.path.hasPrefix("docs/") })
        #expect(Self.pages.contains { $0.path == "Tests/scenarios.md" })
        let check = PageCheck(paths: Repository.paths, pages: Self.pages)
        expectNone(Self.pages.flatMap { check.problems(of: $0) })
    }

    /// Comments and scripts send their readers to pages that exist.
    @Test func pagesThatOtherFilesNameExist() {
        var wrong: [String] = []
        for (path, text) in Repository.texts where !path.hasSuffix(".md") && path != Self.ownPath {
            for match in text.matches(of: #/(?:docs|Tests)/[\w/-]+\.md/#)
            where !Repository.paths.contains(String(match.output)) {
                wrong.append("\(path): names \(match.output), which does not exist")
            }
        }
        expectNone(wrong)
    }

    /// Names pages that are made up.
    private static let ownPath = "Tests/RepositoryTests/PageTests.swift"

    private static let madeUp = MarkdownPage(
        path: "docs/bees/hive.md",
        text: """
            # The *hive*, and `its` bees
            See [the queen](queen.md#her-day), [this page](#the-hive-and-its-bees) and [home](../../README.md "start").
            [Lost](drone.md), [misread](queen.md#her-night), [outside](../../../etc/passwd), [far](https://example.org/x#y)

            ```
            [not a link](nowhere.md) `Sources/Nowhere.swift`
            ```
            `Sources/Bee.swift`, `Bee.swift`, `Tests/run BeeTests`, `Sources/<Noun>/*.swift`, `/etc/default/hive`, `Sources/`
            and `Sources/Wasp.swift`, `Wasp.swift`, `wrapped
            Tests/walk`, `[no link](either.md)`
            """)

    private static let check = PageCheck(
        paths: [
            "README.md", "docs", "docs/bees", "docs/bees/hive.md", "docs/bees/queen.md", "Sources", "Sources/Bee.swift",
            "Tests", "Tests/run",
        ],
        pages: [madeUp, MarkdownPage(path: "docs/bees/queen.md", text: "Of queens\n\n## Her day\n")])

    @Test func findsBrokenLinksAndFiles() {
        #expect(
            Self.check.problems(of: Self.madeUp) == [
                "docs/bees/hive.md:3: the link drone.md leads to no file",
                "docs/bees/hive.md:3: the link queen.md#her-night leads to no heading of docs/bees/queen.md",
                "docs/bees/hive.md:3: the link ../../../etc/passwd leads to no file",
                "docs/bees/hive.md:9: `Sources/Wasp.swift` is no file of the repository",
                "docs/bees/hive.md:9: `Wasp.swift` is no file of the repository",
                "docs/bees/hive.md:9: `Tests/walk` is no file of the repository",
            ])
    }

    @Test func headingsThatComeAgainAreNumbered() {
        let page = MarkdownPage(path: "a.md", text: "# Limits\n## Limits\n## [Keys](keys.md) & values: `kv_get`\n")
        #expect(page.anchors == ["limits", "limits-1", "keys--values-kv_get"])
    }
}
