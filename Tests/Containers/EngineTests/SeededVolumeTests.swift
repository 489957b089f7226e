import Glibc
import Platform
import TestSupport
import Testing

@testable import Engine

@Suite(.enabled(if: geteuid() == 0, "changes owners")) struct SeededVolumeTests {
    private func write(_ text: String, to path: String) throws {
        try Files.createDirectories(Files.parent(of: path))
        try Files.write(path, Array(text.utf8))
    }

    private func owner(of path: String) -> UInt32? {
        var status = stat()
        return lstat(path, &status) == 0 ? status.st_uid : nil
    }

    @Test func folderIsFilledOnceEvenIfItIsEmptiedAgain() throws {
        let folder = try TemporaryDirectory("seed")
        let (seed, data) = (folder.file("seed"), folder.file("data"))
        try write("first", to: seed + "/a/file")
        try Files.createDirectories(data)
        let volume = SeededVolume(volume: data, subpath: nil, source: seed, isFile: false)
        try volume.fill(in: folder.path)
        #expect(try Files.readText(data + "/a/file") == "first")
        try Files.remove(data + "/a")
        try volume.fill(in: folder.path)
        #expect(try Files.list(data) == [])
    }

    @Test func dataThatWasMovedHereIsNotMixedWithTheSeed() throws {
        let folder = try TemporaryDirectory("seed")
        let (seed, data) = (folder.file("seed"), folder.file("data"))
        try write("first", to: seed + "/file")
        try write("rows", to: data + "/rows")
        try SeededVolume(volume: data, subpath: "new/part", source: seed, isFile: false).fill(in: folder.path)
        #expect(try Files.list(data).sorted() == ["new", "rows"] && Files.isDirectory(data + "/new/part"))
    }

    @Test(arguments: ["changed", ""]) func fileFollowsItsSeedUntilAContainerChangesIt(change: String) throws {
        let folder = try TemporaryDirectory("seed")
        let (seed, file) = (folder.file("seed"), folder.file("conf"))
        let volume = SeededVolume(volume: folder.path, subpath: "conf", source: seed, isFile: true)
        for text in ["one", "two"] {
            try write(text, to: seed)
            try volume.fill(in: nil)
            #expect(try Files.readText(file) == text)
        }
        try write(change, to: file)
        try write("three", to: seed)
        try volume.fill(in: nil)
        #expect(try Files.readText(file) == change)
        // The daemon ended during a write.
        try write("", to: file + ".sha256")
        try volume.fill(in: folder.path)
        #expect(try Files.readText(file) == "three")
    }

    @Test func linksAreNotFollowed() throws {
        let folder = try TemporaryDirectory("seed")
        let (data, outside) = (folder.file("data"), folder.file("outside"))
        try write("other", to: outside)
        try write("", to: data + "/a/file")
        #expect(symlink(outside, data + "/conf") == 0)
        #expect(throws: (any Error).self) {
            try SeededVolume(volume: data, subpath: "conf", source: outside, isFile: true).fill(in: nil)
        }
        let volume = SeededVolume(volume: data, subpath: nil, source: nil, isFile: false)
        try volume.handOver(to: 70, group: 71)
        try volume.handOver(to: 80, group: 81)
        #expect([data, data + "/a/file", outside].map(owner) == [70, 70, 0])
    }
}
