import ContainerTestSupport
import DockerAPI
import Glibc
import Platform
import TestSupport
import Testing

@testable import Engine

/// Writes a log and heeds its control fifo as conmon does (`reopen_k8s_file` in ctr_logging.c), when the test says so.
private final class StandInMonitor {
    let log: ContainerLog
    let control: String
    private let fifo: Descriptor
    private var file: Descriptor
    private(set) var written = 0
    private(set) var commands: [String] = []

    init(_ folder: TestFolder) throws {
        log = ContainerLog(path: folder.path + "/log", time: SystemTime())
        control = folder.path + "/ctl"
        try checked(mkfifo(control, 0o600), "mkfifo")
        fifo = try Files.open(control, O_RDWR | O_NONBLOCK)
        file = try Files.open(log.path, O_WRONLY | O_CREAT | O_TRUNC | O_APPEND)
    }

    /// Writes lines of 51 bytes.
    func write(_ count: Int) throws {
        for _ in 0..<count {
            written += 1
            let number = String(repeating: "0", count: 5 - "\(written)".count) + "\(written)"
            try Files.write(file.rawValue, Array("2026-11-27T00:00:00.000000001+00:00 stdout F \(number)\n".utf8))
        }
    }

    func obey() throws {
        guard let bytes = try? Files.read(fifo.rawValue, upTo: 200) else { return }
        for command in String(decoding: bytes, as: UTF8.self).split(separator: "\n") {
            commands.append(String(command))
            file = try Files.open(log.path + ".tmp", O_WRONLY | O_CREAT | O_TRUNC | O_APPEND)
            try Files.rename(log.path + ".tmp", to: log.path)
        }
    }

    func rotation(_ bytes: Int64 = 1000, files: Int = 3) -> LogRotation {
        LogRotation(log: log, limits: LogLimits(bytesPerFile: bytes, files: files), control: control)
    }

    func lines(_ options: LogOptions = LogOptions()) async throws -> [Int] {
        var cursor = log.cursor(options) { true }
        var lines: [Int] = []
        while let more = try await cursor.next() { lines += more.numbers }
        return lines
    }
}

extension [ContainerLogLine] {
    fileprivate var numbers: [Int] { compactMap { Int(String(decoding: $0.bytes, as: UTF8.self)) } }
}

@Suite(.timeLimit(.minutes(15))) struct LogRotationTests {
    @Test("a full log gets a new file, the oldest goes, and what is kept is whole and in order")
    func rotation() async throws {
        let folder = try TestFolder()
        defer { folder.remove() }
        let monitor = try StandInMonitor(folder)
        var rotation = monitor.rotation()
        for round in 1...6 {
            try monitor.write(19)
            _ = try rotation.look(at: Int64(round) * 1_000_000_000)
            try monitor.obey()
            #expect(monitor.commands.count == round - 1)
            // What is written between the command and its effect is kept too.
            try monitor.write(1)
            _ = try rotation.look(at: Int64(round) * 1_000_000_000 + 1)
            try monitor.write(2)
            _ = try rotation.look(at: Int64(round) * 1_000_000_000 + 2)
            try monitor.obey()
            #expect(monitor.commands == Array(repeating: "2 0 0", count: round))
            #expect(try await monitor.lines() == Array(max(1, 22 * (round - 2) + 1)...22 * round))
        }
        #expect(try Files.list(folder.path) == ["ctl", "log", "log.1", "log.2"])
        try monitor.write(1)
        for count in [0, 1, 2, 22, 23, 24, 45, 99] {
            #expect(try await monitor.lines(LogOptions(tail: count)) == Array((89...133).suffix(count)))
        }
    }

    @Test("what was written far beyond the limit between two looks is cut down to it")
    func burst() async throws {
        let folder = try TestFolder()
        defer { folder.remove() }
        let monitor = try StandInMonitor(folder)
        var rotation = monitor.rotation(100_000)
        try monitor.write(20_000)
        _ = try rotation.look(at: 1)
        try monitor.obey()
        try monitor.write(10)
        _ = try rotation.look(at: 2)
        // 200,000 bytes of the older file, and the line that the cut goes through is left out.
        let kept = try await monitor.lines()
        #expect(kept.last == 20_010 && kept == Array((kept.first ?? 0)...20_010))
        #expect((3900...4020).contains(kept.count))
        for count in [5, 10, 11, 3000] {
            #expect(try await monitor.lines(LogOptions(tail: count)) == kept.suffix(count))
        }
        var status = stat()
        try checked(stat(monitor.log.path(ofAge: 1), &status), "stat")
        #expect(status.st_blocks * 512 < 300_000)
    }

    @Test("one file is emptied when it is full")
    func singleFileIsEmptiedWhenFull() async throws {
        let folder = try TestFolder()
        defer { folder.remove() }
        let monitor = try StandInMonitor(folder)
        var rotation = monitor.rotation(files: 1)
        for round in 1...3 {
            try monitor.write(20)
            _ = try rotation.look(at: Int64(round))
            try monitor.obey()
        }
        try monitor.write(1)
        #expect(try await monitor.lines() == [61])
        #expect(try Files.list(folder.path) == ["ctl", "log"])
    }

    @Test("who follows a log goes on after somebody has emptied it")
    func emptiedFromOutside() async throws {
        let folder = try TestFolder()
        defer { folder.remove() }
        let monitor = try StandInMonitor(folder)
        try monitor.write(20)
        var cursor = monitor.log.cursor(LogOptions(follow: true)) { true }
        let before = try await cursor.next()?.numbers
        #expect(before == Array(1...20))
        try checked(truncate(monitor.log.path, 0), "truncate")
        try monitor.write(3)
        let after = try await cursor.next()?.numbers
        #expect(after == [21, 22, 23])
    }

    @Test("a daemon that ended in the middle of a rotation: the next one finishes it and loses nothing")
    func interrupted() async throws {
        let folder = try TestFolder()
        defer { folder.remove() }
        let monitor = try StandInMonitor(folder)
        try monitor.write(20)
        try checked(link(monitor.log.path, monitor.log.path(ofAge: 1)), "link")
        var second = monitor.rotation()
        _ = try second.look(at: 1)
        // A third one comes before conmon has read the command.
        var third = monitor.rotation()
        _ = try third.look(at: 2)
        try monitor.obey()
        #expect(monitor.commands.count == 1)
        try monitor.write(20)
        // Half of the renaming was done: a number is missing.
        try Files.rename(monitor.log.path(ofAge: 1), to: monitor.log.path(ofAge: 2))
        #expect(try await monitor.lines() == Array(1...40))
        _ = try third.look(at: 3)
        try monitor.obey()
        try monitor.write(1)
        #expect(try await monitor.lines() == Array(1...41))
    }

    @Test("a reader that follows misses nothing at a rotation, also in a file that has lost its name")
    func follow() async throws {
        let folder = try TestFolder()
        defer { folder.remove() }
        let monitor = try StandInMonitor(folder)
        var rotation = monitor.rotation(files: 2)
        try monitor.write(5)
        var cursor = monitor.log.cursor(LogOptions(follow: true)) { true }
        var lines = try #require(try await cursor.next()).numbers
        for round in 1...2 {
            try monitor.write(20)
            _ = try rotation.look(at: Int64(round))
            try monitor.write(3)
            try monitor.obey()
        }
        try monitor.write(1)
        #expect(try Files.list(folder.path) == ["ctl", "log", "log.1"])
        while let more = try await cursor.next() { lines += more.numbers }
        #expect(lines == Array(1...52))
    }

    @Test("half a line at the end of a file does not spoil the next one")
    func tornLine() async throws {
        let folder = try TestFolder()
        defer { folder.remove() }
        let line = "2026-11-27T00:00:00.000000001+00:00 stdout F "
        try Files.write(folder.path + "/log.1", Array("\(line)1\n2026-11-27T00:0".utf8))
        try Files.write(folder.path + "/log", Array("\(line)2\n".utf8))
        var cursor = ContainerLog(path: folder.path + "/log", time: SystemTime()).cursor(LogOptions()) { true }
        var lines: [Int] = []
        while let more = try await cursor.next() { lines += more.numbers }
        #expect(lines == [1, 2])
    }

    @Test("the next look comes about when the file is full")
    func pace() throws {
        let folder = try TestFolder()
        defer { folder.remove() }
        let monitor = try StandInMonitor(folder)
        var rotation = monitor.rotation(200 * 51)
        #expect(try rotation.look(at: 0) == .seconds(1))
        try monitor.write(100)
        // Half of the file in a tenth of a second: the other half takes as long.
        #expect(try rotation.look(at: 100_000_000) == .milliseconds(100))
        try monitor.write(1)
        #expect(try rotation.look(at: 1_100_000_000) == .seconds(1))
        try monitor.write(99)
        #expect(try rotation.look(at: 1_100_001_000) == .milliseconds(50))
    }

    @Test("conmon writes on in a new file, and no line is lost or torn", .enabled(if: canRunContainers))
    func realMonitor() async throws {
        let node = try await TestNode.open(try TestFolder())
        // As fast as the shell writes. Half of it comes once the log was rotated, however late the engine looks at it.
        var specification = node.specification(
            """
            i=0
            while [ $i -lt 30 ]; do
                while [ $i -eq 15 -a ! -e /go ]; do sleep 0.05; done
                seq $((i * 1000 + 1)) $((i * 1000 + 1000)); i=$((i + 1)); sleep 0.1
            done
            """)
        specification.logLimits = LogLimits(bytesPerFile: 100_000, files: 50)
        let id = try await node.run(specification)
        let engine = node.engine
        async let followed = Self.follow(id, in: engine)
        try await eventually("the log was rotated") { try engine.logReader(id).open().count > 1 }
        try Files.write(engine.paths(id).root + "/go", [])
        #expect(try await node.engine.wait(id).code == 0)
        let all = Array(1...30_000)
        #expect(try await followed == all)
        #expect(try await node.output(id) == all.map { "stdout: \($0)" })
        #expect(try await node.output(id, LogOptions(tail: 12_345)) == all.suffix(12_345).map { "stdout: \($0)" })
        await node.close()
    }

    private static func follow(_ id: String, in engine: ContainerEngine) async throws -> [Int] {
        var cursor = engine.logReader(id).cursor(LogOptions(follow: true)) {
            (try? await engine.record(id).exit) != nil
        }
        var lines: [Int] = []
        while let more = try await cursor.next() { lines += more.numbers }
        return lines
    }
}
