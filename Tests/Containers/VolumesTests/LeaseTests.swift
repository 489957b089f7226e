import Platform
import TestSupport
import Testing

@testable import Volumes

@Suite struct LeaseTests {
    @Test(arguments: ["", "another-boot 999999999999999999", "damaged"])
    func leaseOfAFormerBootOrOneThatCannotBeReadHasEnded(text: String) throws {
        let folder = try TemporaryDirectory()
        let files = LeaseFiles(directory: folder.path)
        try files.setEnd(of: "01", to: .seconds(30))
        #expect(files.ends == ["01": .seconds(30)])
        try Files.write(folder.file("01/end"), Array(text.utf8))
        #expect(files.ends == ["01": .zero])
    }
}
