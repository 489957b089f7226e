import Foundation
import Platform
import Testing

@testable import clusterctl

@Suite struct ReferencePageTests {
    /// The repository holds the page, so that it can be read without a build.
    @Test func committedReferencePageIsCurrent() throws {
        let path = URL(filePath: #filePath).deletingLastPathComponent().appending(
            path: "../../../docs/manual/reference/clusterctl.md")
        let committed = try String(contentsOf: path, encoding: .utf8)
        let generated = ReferencePage.page(CommandTree.syntaxes).text(.markdown)
        #expect(committed == generated, "docs/manual/reference/clusterctl.md is out of date: run make docs")
    }

    @Test(arguments: ManualPage.Format.allCases)
    func helpPrintsTheReferenceInEachFormat(_ format: ManualPage.Format) throws {
        let expected = ReferencePage.page(CommandTree.syntaxes).text(format)
        for words in [["help", "--format", format.rawValue], ["--format=\(format.rawValue)", "help"]] {
            guard case .help(let text) = try CommandTree.resolve(words) else {
                Issue.record("\(words) runs a command")
                continue
            }
            #expect(text == expected)
        }
    }

    @Test func referenceIsPrintedWhole() {
        for words in [["help", "--format", "pdf"], ["help", "service", "--format", "man"]] {
            #expect(throws: UsageError.self) { try CommandTree.resolve(words) }
        }
    }
}
