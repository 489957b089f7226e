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

    private func mode(of path: String) -> UInt32? {
        var status = stat()
        return lstat(path, &status) == 0 ? status.st_mode & 0o7777 : nil
    }

    @Test func folderIsFilledOnceEvenIfItIsEmptiedAgain() throws {
        let folder = try TemporaryDirectory("seed")
        let (seed, data) = (folder.file("seed"), folder.file("data"))
        try write("first", to: seed + "/a/file")
        try Files.createDirectories(data)
        let volume = SeededVolume(volume: data, subpath: nil, source: seed, isFile: false)
        try volume.start(in: folder.path)
        #expect(try Files.readText(data + "/a/file") == "first")
        try Files.remove(data + "/a")
        try volume.start(in: folder.path)
        #expect(try Files.list(data) == [])
    }

    @Test func dataThatWasMovedHereIsNotMixedWithTheSeed() throws {
        let folder = try TemporaryDirectory("seed")
        let (seed, data) = (folder.file("seed"), folder.file("data"))
        try write("first", to: seed + "/file")
        try write("rows", to: data + "/rows")
        try SeededVolume(volume: data, subpath: "new/part", source: seed, isFile: false).start(in: folder.path)
        #expect(try Files.list(data).sorted() == ["new", "rows"] && Files.isDirectory(data + "/new/part"))
    }

    @Test(arguments: ["changed", ""]) func fileFollowsItsSeedUntilAContainerChangesIt(change: String) throws {
        let folder = try TemporaryDirectory("seed")
        let (seed, file) = (folder.file("seed"), folder.file("conf"))
        let volume = SeededVolume(volume: folder.path, subpath: "conf", source: seed, isFile: true)
        for text in ["one", "two"] {
            try write(text, to: seed)
            try volume.start(in: folder.path)
            #expect(try Files.readText(file) == text)
        }
        try write(change, to: file)
        #expect(try volume.start(in: folder.path) == nil)
        try write("three", to: seed)
        #expect(try volume.start(in: folder.path) == "conf")
        #expect(try Files.readText(file) == change)
        // The daemon ended during a write.
        try write("", to: file + ".sha256")
        try volume.start(in: folder.path)
        #expect(try Files.readText(file) == "three")
    }

    @Test func fileGetsANewModeAndKeepsTheContainersUntilThen() throws {
        let folder = try TemporaryDirectory("seed")
        let (seed, file) = (folder.file("seed"), folder.file("run"))
        let volume = SeededVolume(volume: folder.path, subpath: "run", source: seed, isFile: true)
        try write("one", to: seed)
        try volume.start(in: folder.path)
        chmod(file, 0o600)
        try volume.start(in: folder.path)
        #expect(mode(of: file) == 0o600)
        #expect(chown(seed, 33, 33) == 0 && chmod(seed, 0o755) == 0)
        try volume.start(in: folder.path)
        #expect(mode(of: file) == 0o755 && owner(of: file) == 33)
    }

    @Test(arguments: [true, false])
    func updateAppliesTheProjectsChangesAndKeepsThoseOfContainers(hasRecord: Bool) throws {
        let folder = try TemporaryDirectory("seed")
        let (old, new, data) = (folder.file("old"), folder.file("new"), folder.file("data"))
        for name in ["changed", "both", "task", "deleted", "gone/file", "gone-but-written"] {
            try write("1", to: "\(old)/\(name)")
        }
        for name in ["changed", "both", "added/file"] { try write("2", to: "\(new)/\(name)") }
        for name in ["task", "deleted"] { try write("1", to: "\(new)/\(name)") }
        try Files.createDirectories(data)
        var volume = SeededVolume(volume: data, subpath: nil, source: old, isFile: false)
        try volume.start(in: folder.path)
        try volume.handOver(to: 70, group: 71)
        for name in ["both", "task", "own", "gone-but-written"] { try write("mine", to: "\(data)/\(name)") }
        try Files.remove(data + "/deleted")
        // Version 0.5.0 has left none.
        if !hasRecord { try Files.remove(folder.file("seed.json")) }
        volume = SeededVolume(volume: data, subpath: nil, source: new, isFile: false)
        #expect(try volume.start(in: folder.path, after: hasRecord ? nil : old) == ".")
        #expect(try Files.readText(data + "/changed") == "1")
        volume.updates = true
        #expect(try volume.start(in: folder.path) == "both")
        #expect(try Files.list(data).sorted() == ["added", "both", "changed", "gone-but-written", "own", "task"])
        let texts = try ["added/file", "changed", "both", "task"].map { try Files.readText("\(data)/\($0)") }
        #expect(texts == ["2", "2", "mine", "mine"])
        #expect(owner(of: data + "/added/file") == 70 && owner(of: data + "/changed") == 70)
        try Files.remove(data + "/both")
        #expect(try volume.start(in: folder.path) == nil)
        #expect(try Files.readText(data + "/both") == "2")
    }

    @Test func updateWritesNothingThroughALinkOfAContainer() throws {
        let folder = try TemporaryDirectory("seed")
        let (old, new, data) = (folder.file("old"), folder.file("new"), folder.file("data"))
        for path in [old, folder.file("outside")] { try write("1", to: path + "/a/file") }
        try write("2", to: new + "/a/file")
        try Files.createDirectories(data)
        try SeededVolume(volume: data, subpath: nil, source: old, isFile: false).start(in: folder.path)
        try Files.remove(data + "/a")
        #expect(symlink(folder.file("outside/a"), data + "/a") == 0)
        let volume = SeededVolume(volume: data, subpath: nil, source: new, isFile: false, updates: true)
        #expect(try volume.start(in: folder.path) == "a/file")
        #expect(try Files.readText(folder.file("outside/a/file")) == "1")
    }

    @Test func linksAreNotFollowed() throws {
        let folder = try TemporaryDirectory("seed")
        let (data, outside) = (folder.file("data"), folder.file("outside"))
        try write("other", to: outside)
        try write("", to: data + "/a/file")
        #expect(symlink(outside, data + "/conf") == 0)
        #expect(throws: (any Error).self) {
            try SeededVolume(volume: data, subpath: "conf", source: outside, isFile: true).start(in: folder.path)
        }
        let volume = SeededVolume(volume: data, subpath: nil, source: nil, isFile: false)
        try volume.handOver(to: 70, group: 71)
        try volume.handOver(to: 80, group: 81)
        #expect([data, data + "/a/file", outside].map(owner) == [70, 70, 0])
    }
}

extension SeededVolume {
    @discardableResult
    fileprivate func start(in folder: String, after earlierSeed: String? = nil) throws -> String? {
        try prepare(in: folder, isPlain: true, earlierSeed: earlierSeed)
    }
}
