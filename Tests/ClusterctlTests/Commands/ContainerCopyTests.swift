import Glibc
import HTTP
import Platform
import TestSupport
import Testing

@testable import clusterctl

@Suite struct ContainerCopyTests {
    @Test func pathsInContainersHaveAColon() {
        #expect(ContainerPath("web.1:/etc/hosts")?.container == "web.1")
        #expect(ContainerPath("web:etc")?.path == "/etc")
        for local in ["/a:b", "./a:b", "a", "-", ""] { #expect(ContainerPath(local) == nil) }
    }

    @Test(arguments: [
        ("/etc/hosts", "/etc", "hosts", false), ("site", ".", "site", false), ("site/", ".", "site", false),
        ("site/.", ".", "site", true), (".", ".", ".", true), ("/", "/", "/", false), ("a/b/c", "a/b", "c", false),
    ]) func aCopyHasTheLastName(path: String, parent: String, name: String, isContent: Bool) {
        let copy = CopyName(of: path)
        #expect(copy.parent == parent && copy.name == name && copy.isContent == isContent)
    }

    @Test func linksAtTheTargetAreFollowedInTheContainerAndHere() async throws {
        let container = try StandInFiles()
        let directory = try TemporaryDirectory("copy")
        let (former, missing) = (directory.file("former"), directory.file("missing"))
        try Files.write(former, Array("old".utf8))
        #expect(symlink("former", directory.file("link")) == 0)
        #expect(symlink(missing, directory.file("dangling")) == 0)
        #expect(symlink("circle", directory.file("circle")) == 0)
        let uploaded = await container.run("cp", former, "web.1:/link")
        #expect(uploaded.status == 0 && container.uploadFolders == ["/srv"], "\(uploaded)")
        for (link, file) in [("link", former), ("dangling", missing)] {
            let copied = await container.run("cp", "web.1:/srv/real", directory.file(link))
            #expect(copied.status == 0, "\(copied)")
            #expect(try Files.readText(file) == "new")
        }
        let refused = await container.run("cp", "web.1:/srv/real", directory.file("circle"))
        #expect(refused.status == 1 && refused.error.contains("is not a regular file"), "\(refused)")
        #expect(try Files.list(directory.path) == ["circle", "dangling", "former", "link", "missing"])
    }

    @Test func copyingTheContentOfADirectoryKeepsTheModeOfTheLocalTarget() async throws {
        let container = try StandInFiles()
        let directory = try TemporaryDirectory("copy")
        #expect(chmod(directory.path, 0o751) == 0)
        let copied = await container.run("cp", "web.1:/srv/.", directory.path)
        #expect(copied.status == 0, "\(copied)")
        #expect(try Files.readText(directory.file("real")) == "new")
        var status = stat()
        #expect(lstat(directory.path, &status) == 0 && status.st_mode & 0o7777 == 0o751)
    }

    /// Neither a log that is written to, nor a folder that gets files, could be copied or be built from.
    @Test func whatChangesMeanwhileIsCopied() async throws {
        let directory = try TemporaryDirectory("copy")
        let log = directory.file("log")
        try Files.write(log, [UInt8](repeating: 65, count: 32 << 20))
        var size = 0
        for try await piece in TarProcess.pack(["-C", directory.path, "log"]) {
            // tar is far from the end: pipes hold little.
            if size == 0 { try Files.append(log, [66]) }
            size += piece.count
        }
        #expect(size > 32 << 20)
    }
}
