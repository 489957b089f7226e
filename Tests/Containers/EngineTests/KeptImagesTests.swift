import Engine
import Images
import Platform
import TestSupport
import Testing

@Suite struct KeptImagesTests {
    @Test func keptImagesOutliveARestart() throws {
        let directory = try TemporaryDirectory("kept")
        let path = directory.file("kept.json")
        let digest = try #require(ContentDigest("sha256:" + String(repeating: "0a", count: 32)))
        #expect(KeptImages(path: path).isEmpty)
        let kept = KeptImages(path: path)
        kept.set([digest])
        try kept.save()
        #expect(KeptImages(path: path).contains(digest))
        try Files.write(path, Array("{]".utf8))
        #expect(KeptImages(path: path).isEmpty)
    }
}
