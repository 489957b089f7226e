import DockerAPI
import Platform
import Testing

@testable import clusterctl

/// What a build's files are, by `.dockerignore`.
struct BuildFilesTests {
    private func names(_ files: [String], _ ignored: String, kept: Set<String> = []) throws -> [String] {
        let folder = "/tmp/build-files-\(Identifier.random())"
        defer { try? Files.remove(folder) }
        try Files.createDirectories(folder)
        for file in files {
            try Files.createDirectories(Files.parent(of: "\(folder)/\(file)"))
            try Files.write("\(folder)/\(file)", [])
        }
        let list = FileList(folder: folder, ignored: try IgnoreList(Array(ignored.utf8)), kept: kept)
        return try list.names().split(separator: 0).map { String(decoding: $0, as: UTF8.self) }
    }

    @Test("scenarios.md, Build: `*`, then `!foo/*/quux` sends foo/bar/quux/t.txt and nothing else")
    func keptAgain() throws {
        let files = ["foo/bar/quux/t.txt", "foo/bar/other", "foo/x/y", "z", "Dockerfile"]
        #expect(
            try names(files, "*\n!foo/*/quux", kept: ["Dockerfile"]) == [
                "Dockerfile", "foo", "foo/bar", "foo/bar/quux", "foo/bar/quux/t.txt",
            ])
    }

    @Test("all files without a list; a Dockerfile within a folder that is left out")
    func others() throws {
        #expect(try names(["a", "d/b"], "") == ["a", "d", "d/b"])
        #expect(try names(["a", "d/b", "d/Dockerfile"], "d", kept: ["d/Dockerfile"]) == ["a", "d", "d/Dockerfile"])
    }

    @Test("a Dockerfile outside the folder has its own list beside it")
    func listBesideDockerfile() throws {
        let folder = "/tmp/build-files-\(Identifier.random())"
        defer { try? Files.remove(folder) }
        try Files.createDirectories(folder + "/app")
        try Files.write(folder + "/app/.dockerignore", Array("common".utf8))
        try Files.write(folder + "/web.Dockerfile.dockerignore", Array("own".utf8))
        let own = try BuildFiles.ignoreList(folder + "/app", folder + "/web.Dockerfile")
        #expect(own.ignores("own".utf8) && !own.ignores("common".utf8))
        #expect(try BuildFiles.ignoreList(folder + "/app", folder + "/other").ignores("common".utf8))
    }

    @Test("what begins as an archive is one")
    func archives() {
        #expect(BuildFiles.isArchive([0x1F, 0x8B, 8]) && !BuildFiles.isArchive(Array("FROM a".utf8)))
        #expect(BuildFiles.isArchive([UInt8](repeating: 0, count: 257) + Array("ustar\u{0}".utf8)))
    }
}
