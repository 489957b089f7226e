import HTTP
import Platform
import TestSupport
import Testing

@testable import Dashboard

@Suite(.timeLimit(.minutes(5))) struct PageFilesTests {
    private static let page =
        Files.parent(of: Files.parent(of: Files.parent(of: #filePath))) + "/Sources/Dashboard/Page"

    @Test func embeddedFilesAreThoseOfTheSources() async throws {
        let paths = EmbeddedPage.files.map(\.path).filter { !$0.hasPrefix("vendor/") }
        #expect(paths.contains("index.html") && !paths.contains("jsconfig.json"))
        for path in paths {
            #expect(
                try await TestSite().send(.get, "/\(path)").text == Files.readText("\(Self.page)/\(path)"), "\(path)")
        }
    }

    @Test func modulesDoNotImportEachOtherInACircle() throws {
        var imports: [String: Set<String>] = [:]
        for path in EmbeddedPage.files.map(\.path) where path.hasSuffix(".js") && !path.hasPrefix("vendor/") {
            let file = "\(Self.page)/\(path)"
            // Comments name the modules of types.
            let code = try Files.readText(file).lines.filter { !["/", "*"].contains(String($0).trimmed.prefix(1)) }
            let named = code.joined(separator: "\n").matches(of: #/(?:from |import\()'(\.[^']+)'/#)
            imports[try #require(Files.resolved(file))] = Set(
                named.compactMap { Files.resolved("\(Files.parent(of: file))/\($0.1)") })
        }
        #expect(imports.values.joined().count > 100)
        while let leaf = imports.first(where: { $0.value.isDisjoint(with: imports.keys) }) { imports[leaf.key] = nil }
        #expect(imports.keys.sorted() == [])
    }

    @Test func fileIsCompressedForClientsThatAcceptIt() async throws {
        let response = await TestSite().send(.get, "/", headers: ["Accept-Encoding": "deflate, gzip, br"])
        #expect(response.headers["Content-Type"] == "text/html; charset=utf-8")
        #expect(response.headers["Content-Encoding"] == "gzip")
        #expect(try await response.body.collect(upTo: 1 << 20).starts(with: [0x1f, 0x8b]))
    }

    @Test func folderIsReadAtEachRequestAndUnchangedFilesAreNotSentAgain() async throws {
        let folder = try TemporaryDirectory("page")
        let test = TestSite(files: PageFiles(folder: folder.path))
        try Files.write(folder.file("a.js"), Array("one".utf8))
        let tag = try #require(await test.send(.get, "/a.js").headers["ETag"])
        #expect(await test.send(.get, "/a.js", headers: ["If-None-Match": tag]).status == .notModified)
        try Files.write(folder.file("a.js"), Array("two".utf8))
        #expect(try await test.send(.get, "/a.js", headers: ["If-None-Match": tag]).text == "two")
    }

    @Test(arguments: ["/../outside", "/%2e%2e/outside", "//../outside"])
    func pathsDoNotLeaveTheFolder(path: String) async throws {
        let folder = try TemporaryDirectory("page")
        try Files.createDirectories(folder.file("page"))
        try Files.write(folder.file("outside"), [1])
        #expect(await TestSite(files: PageFiles(folder: folder.file("page"))).send(.get, path).status == .notFound)
    }

    @Test func missingLibraryNamesItsPackage() async throws {
        #expect(try await TestSite().send(.get, "/vendor/missing.js").text.contains("node-xterm"))
    }
}
