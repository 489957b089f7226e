import Platform
import TestSupport
import Testing

@testable import Volumes

@Suite(.timeLimit(.minutes(10))) struct HiddenChangesTests {
    /// A folder with files from 1985, and a copy of it.
    private static let files = """
        mkdir -p source/current/deep source/next/deep source/same; cd source
        for name in app.js spare.js "$(printf 'caf\\351')" current/deep/file next/deep/file same/file; do
            echo old >"$name"; touch -d 1985-10-26 "$name"
        done
        cp -a . ../copy
        """

    /// Runs a script between two passes, and returns the files that the receiver then compares.
    ///
    /// - Parameter isLongAgo: whether the times of all inodes are before the first pass. Otherwise they are after it.
    private func compared(after script: String, isLongAgo: Bool) async throws -> [String] {
        let folder = try TemporaryDirectory()
        let loop = try EventLoop(name: "test")
        defer { loop.stop() }
        let top = folder.path
        let source = folder.file("source")
        let copy = folder.file("copy")
        func shell(_ script: String, in directory: String) async throws -> String {
            let output = try await ChildProcess.run(
                .init("sh", ["-ec", script], workingDirectory: directory), loop: loop)
            #expect(output.status.isSuccess, "\(output.stderrText)")
            return output.stdoutText
        }
        _ = try await shell(Self.files, in: top)
        let history = HiddenChanges.History()
        let first = loop.time.wall + .seconds(isLongAgo ? 86_400 : -86_400)
        #expect(history.changes(in: source, of: "move", since: nil, at: first) == nil)
        _ = try await shell(script, in: source)
        let sent = TransferRequest(name: "data", since: first)
        let since = try JSON.decode(TransferRequest.self, from: JSON.encode(sent)).since
        let changes = try #require(history.changes(in: source, of: "move", since: since, at: first + .seconds(1)))
        try changes.mark(in: copy)
        return try await shell("find . -type f -newermt 2000-01-01 | LC_ALL=C tr '\\351' e | sort", in: copy).words.map
        {
            String($0.dropFirst(2))
        }
    }

    @Test func filesWithANewInodeTimeAreComparedUnlessTheirOwnTimeIsNew() async throws {
        let files = try await compared(after: "mv spare.js app.js; touch same/file", isLongAgo: false)
        #expect(files == ["app.js", "cafe", "current/deep/file", "next/deep/file"])
    }

    @Test func allFilesOfAReplacedDirectoryAreCompared() async throws {
        let files = try await compared(after: "rm -r current; mv next current; touch current/new", isLongAgo: true)
        #expect(files == ["current/deep/file"])
    }

    @Test func aNewFileHasNoOtherFileCompared() async throws {
        #expect(try await compared(after: "touch same/new", isLongAgo: true) == [])
    }

    @Test func anUnknownPassDistrustsAllFilesAndAFailedOneCanBeRepeated() throws {
        let folder = try TemporaryDirectory()
        let history = HiddenChanges.History()
        let path = folder.path
        func isKnown(since: Int64, at now: Int64) -> Bool {
            history.changes(in: path, of: "move", since: Timestamp(seconds: since), at: Timestamp(seconds: now)) != nil
        }
        #expect(!isKnown(since: 1, at: 2))
        #expect(isKnown(since: 2, at: 3))
        #expect(isKnown(since: 2, at: 4))
        #expect(!isKnown(since: 4, at: 1), "the clock was set back")
        history.keep(operations: [])
        #expect(!isKnown(since: 4, at: 5))
    }
}
