import DockerAPI
import HTTP
import Testing

@testable import clusterctl

@Suite struct LogMergeTests {
    private static func time(_ second: Int) -> String { "2026-01-01T00:00:0\(second).000000000Z " }

    @Test(arguments: [false, true]) func framedAndRawLogsAreMergedByTime(showsTime: Bool) async throws {
        let recording = RecordingConsole()
        try await MergedLogPrinter(to: recording.console, showsTime: showsTime, label: nil).print(
            [true, false], following: false
        ) { isFramed in
            var bytes: [UInt8] = []
            for (second, text) in isFramed ? [(4, "d\n"), (1, "a\n"), (1, "b\n")] : [(2, "c\n"), (5, "e")] {
                let entry = Array((Self.time(second) + text).utf8)
                if isFramed { RawStreamFrame.appendHeader(.stdout, length: entry.count, to: &bytes) }
                bytes += entry
            }
            return HTTPResponse(
                headers: ["Content-Type": isFramed ? RawStreamFrame.contentType : RawStreamFrame.rawContentType],
                body: HTTPBody(bytes))
        }
        #expect(
            recording.output
                == zip([1, 1, 2, 4, 5], "abcde").map { (showsTime ? Self.time($0) : "") + String($1) }.joined(
                    separator: "\n"))
    }
}
