import DockerAPI
import Platform
import Testing

@testable import Engine

struct LogWriterTests {
    /// scenarios.md, Logs and streams: one line of 17,000 characters → one line in `docker logs`, with `-t` one timestamp.
    @Test("a line that comes in parts has one timestamp, also when the other stream writes between them")
    func parts() {
        func line(_ stream: LogStream, _ text: String, isPartial: Bool = false) -> ContainerLogLine {
            ContainerLogLine(
                timestamp: Timestamp(seconds: 0, nanoseconds: 1), stream: stream, isPartial: isPartial,
                bytes: Array(text.utf8))
        }
        var writer = LogWriter(isFramed: false, hasTimestamps: true, details: "a=b")
        let first = writer.bytes([line(.stdout, "a", isPartial: true), line(.stderr, "x")])
        let rest = writer.bytes([line(.stdout, "b", isPartial: true), line(.stdout, "c"), line(.stdout, "d")])
        let stamp = "1970-01-01T00:00:00.000000001Z a=b "
        #expect(String(decoding: first + rest, as: UTF8.self) == "\(stamp)a\(stamp)x\nbc\n\(stamp)d\n")
    }
}
