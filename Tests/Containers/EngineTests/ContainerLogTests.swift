import ContainerTestSupport
import DockerAPI
import Platform
import TestSupport
import Testing

@testable import Engine

@Suite struct ContainerLogTests {
    /// How conmon interleaves the two streams is chance, so the last lines are those of the streams that were asked for.
    @Test("the last lines are counted among those that are wanted", arguments: [1, 2, 3, 9])
    func tail(count: Int) async throws {
        let folder = try TestFolder()
        defer { folder.remove() }
        let lines = [
            "stdout F one", "stderr F a", "stdout P tw", "stdout F o", "stderr F b", "stdout F three", "stderr F c",
            "stderr F d",
        ]
        let text = lines.map { "2026-11-27T00:00:00.000000001+00:00 \($0)\n" }.joined()
        try Files.write("\(folder.path)/log", Array(text.utf8))
        var cursor = ContainerLog(path: "\(folder.path)/log", time: SystemTime()).cursor(
            LogOptions(stderr: false, tail: count)
        ) { true }
        var told = ""
        while let next = try await cursor.next() {
            for line in next { told += String(decoding: line.bytes, as: UTF8.self) + (line.isPartial ? "" : "\n") }
        }
        #expect(told.split(separator: "\n") == ["one", "two", "three"].suffix(count))
    }

    @Test func timesOfLinesAreReadAsTheyWouldBeAlone() {
        var times = LogTimeReader()
        for text in [
            "2026-11-27T00:00:00.000000001+00:00", "2026-11-27T00:00:00.123456789+00:00",
            "2026-11-27T00:00:01.000000002+00:00", "2026-11-27T00:00:01.000000002+02:00",
            "2026-11-27T00:00:01.00000000x+02:00", "2026-11-27T00:00:01.000000003+02:00", "2026-11-27T00:00:01.5Z",
            "2026-11-27T00:00:01.6Z", "2026-11-27T00:00:01.000000003999Z", "2026-11-27T00:00:01.000000004999Z",
            "2026-11-27T00:00:01Z", "", "x", "2026-13-27T00:00:00.000000001+00:00",
            "2026-11-27T00:00:00.000000001+00:0",
        ] {
            let line = Array("before \(text)".utf8)
            #expect(times.read(line[7...]) == Timestamp(text), "\(text)")
        }
    }

    /// conmon ends an entry wherever its read from the pipe ended.
    @Test("lines that conmon has split come out whole, with one timestamp; only very long ones come in parts")
    func splitLines() async throws {
        let folder = try TestFolder()
        defer { folder.remove() }
        let long = String(repeating: "x", count: 8_000)
        let files = [
            "log.1": ["stdout P o", "stderr P a", "stdout P n", "stdout F e", "stderr F b", "stdout P tw"],
            "log": [
                "stdout F o", "stdout P \(long)", "stdout P \(long)", "stdout P \(long)", "stdout F end",
                "stderr P open",
            ],
        ]
        for (name, lines) in files {
            let text = lines.map { "2026-11-27T00:00:00.000000001+00:00 \($0)\n" }.joined()
            try Files.write("\(folder.path)/\(name)", Array(text.utf8))
        }
        var cursor = ContainerLog(path: "\(folder.path)/log", time: SystemTime()).cursor(LogOptions()) { true }
        var lines: [String] = []
        while let next = try await cursor.next() {
            lines += next.map { String(decoding: $0.bytes, as: UTF8.self) + ($0.isPartial ? "" : "\n") }
        }
        #expect(lines == ["one\n", "ab\n", "two\n", long + long + long, "end\n", "open"])
    }
}
