import Foundation
import Testing

@Suite struct RepositoryFilesTests {
    @Test(arguments: [
        "README.md", "ARCHITECTURE.md", "CONTRIBUTING.md", "LICENSE", "Makefile", ".swift-format", ".ci/run",
        "deploy/install-dependencies",
        "docs/design/README.md", "docs/benchmarks.md", "docs/roadmap.md", "Tests/scenarios.md",
    ])
    func exists(_ path: String) throws {
        #expect(try !Repository.text(path).isEmpty)
    }

    @Test(arguments: [".ci/run", "Tests/run", "Tests/check", "Tests/lint", "deploy/install-dependencies"])
    func isExecutable(_ path: String) {
        #expect(FileManager.default.isExecutableFile(atPath: Repository.root.appending(path: path).path))
    }

    /// README and CONTRIBUTING name only make targets that exist.
    @Test(arguments: ["README.md", "CONTRIBUTING.md"])
    func makeTargetsExist(_ path: String) throws {
        let makefile = try Repository.text("Makefile")
        let words = try Repository.text(path).matches(of: #/`make ([a-z-]+)/#).map { String($0.1) }
        for word in Set(words) { #expect(makefile.contains("\n\(word):"), "make \(word)") }
    }
}
