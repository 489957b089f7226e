import Glibc
import Platform
import TestSupport
import Testing

@Suite struct LabelReferenceTests {
    /// The repository holds the page, so that it can be read without a build. `make docs` sets the variable.
    @Test func committedReferencePageIsCurrent() throws {
        let path = Project.root + "/docs/manual/reference/labels.md"
        if getenv("MARTLET_DOCS") != nil { try Files.write(path, Array(LabelReference.page.utf8)) }
        let isCurrent = try Files.readText(path) == LabelReference.page
        #expect(isCurrent, "docs/manual/reference/labels.md is out of date: run make docs")
    }
}
