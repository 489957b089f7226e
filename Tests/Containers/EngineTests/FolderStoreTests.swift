import Model
import Platform
import TestSupport
import Testing

@testable import Engine

struct FolderStoreTests {
    private let firstFormat = #"{"version":1,"folders":{"/srv/db":{"kind":"mount-point","hold":"move1"}}}"#

    @Test func firstFormatIsReadAndChangesLast() async throws {
        let folder = try TemporaryDirectory()
        let file = folder.file("folders.json")
        try Files.write(file, Array(firstFormat.utf8))
        let store = try FolderStore(file: file)
        #expect(store["/srv/db"]?.kind == .mountPoint && store["/srv/db"]?.hold == "move1")
        await store.change { $0["/srv/new"] = FolderStore.Entry(.file) }
        #expect(try FolderStore(file: file).all == store.all && store.all.count == 2)
        try Files.write(file, Array(#"{"version":2,"folders":{}}"#.utf8))
        #expect(throws: EngineError.self) { try FolderStore(file: file) }
    }

    @Test func shortenedFileCountsAsEmpty() throws {
        let folder = try TemporaryDirectory()
        for length in stride(from: 0, to: firstFormat.utf8.count, by: 7) {
            try Files.write(folder.file("folders.json"), Array(firstFormat.utf8.prefix(length)))
            #expect(try FolderStore(file: folder.file("folders.json")).all.isEmpty)
        }
    }

    @Test func interruptedCopyIsCompletedAndContentIsNeverReplaced() async throws {
        let folder = try TemporaryDirectory()
        let loop = try EventLoop(name: "test")
        defer { loop.stop() }
        for name in ["source", "begun/.martlet-copying", "half/.martlet-copied", "full"] {
            try Files.createDirectories(folder.file(name))
        }
        for name in [
            "source/a", "source/.b", "begun/.martlet-copying/x", "half/a", "half/.martlet-copied/.b", "full/c",
        ] {
            try Files.write(folder.file(name), [1])
        }
        for (name, expected) in [("begun", [".b", "a"]), ("half", [".b", "a"]), ("full", ["c"])] {
            try await FolderContent(of: folder.file(name), loop: loop).fill(from: folder.file("source"))
            #expect(try Files.list(folder.file(name)).sorted() == expected)
        }
    }
}
