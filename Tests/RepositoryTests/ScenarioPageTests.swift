import Testing

/// Each row of Tests/scenarios.md names a test, and each test that it names exists.
@Suite struct ScenarioPageTests {
    private static let path = "Tests/scenarios.md"

    @Test func namedTestsExist() throws {
        let page = MarkdownPage(path: Self.path, text: try Repository.text(Self.path))
        #expect(page.code.count { TestNames.test($0.text)?.function != nil } > 100, "it looks at little")
        expectNone(TestNames(Repository.tests).problems(of: page))
    }

    @Test(arguments: ["Tests/README.md", "Tests/stories.md", "Tests/long-tests.md"])
    func otherIndexesNameTestsThatExist(_ path: String) throws {
        expectNone(TestNames(Repository.tests).problems(of: MarkdownPage(path: path, text: try Repository.text(path))))
    }

    @Test func eachRowNamesATest() throws {
        expectNone(Self.rowsWithoutTest(in: try Repository.text(Self.path)))
    }

    /// A function without its suite does not count: nothing would check that it exists.
    private static func rowsWithoutTest(in text: String) -> [String] {
        text.split(separator: "\n", omittingEmptySubsequences: false).enumerated().compactMap { index, line in
            guard line.hasPrefix("| "), !line.hasSuffix("| Tests |"), let cell = line.split(separator: "|").last
            else { return nil }
            let names = MarkdownPage(path: path, text: String(cell)).code.map(\.text)
            let isNamed = names.contains {
                TestNames.test($0) != nil || $0.hasPrefix("Tests/") || $0.hasSuffix(".swift")
            }
            return isNamed ? nil : "\(path):\(index + 1): the row names no test"
        }
    }

    @Test func findsMissingTestsAndRowsWithoutOne() {
        let text = """
            | Scenario | Tests |
            |---|---|
            | all is there, in `HiveTests` | `BeeTests`, `BeeTests.flies`, `BeeTests.swift` |
            | renamed | `BeeTests.swims`, `WaspTests`, `BeeTests.stings` |
            | `BeeTests` in another cell | by hand, `flies` |
            """
        let file = SourceFile(
            path: "Tests/HiveTests/BeeTests.swift",
            text:
                "@Suite struct BeeTests {\n    let quotes = #\"\"\"\"#\n    @Test func flies() {}\n    // func stings() {}\n}\n"
        )
        #expect(
            TestNames([file]).problems(of: MarkdownPage(path: "a.md", text: text))
                == ["BeeTests.swims", "WaspTests", "BeeTests.stings"].map {
                    "a.md:4: `\($0)` is no test of the repository"
                })
        #expect(Self.rowsWithoutTest(in: text) == ["\(Self.path):5: the row names no test"])
    }
}
