import Glibc
import HTTP
import Platform
import TestSupport
import Testing

@testable import Daemon

@Suite(.timeLimit(.minutes(15))) struct AuditForwarderTests {
    private static func write(_ numbers: Range<Int>, to log: AuditLog) async {
        for number in numbers {
            var request = HTTPRequest(.delete, "/services/\(number)")
            request.peer = HTTPPeer(entrance: .local(user: 0))
            // The reader tells files apart by the time of their first line.
            let clock = HandClock(Timestamp(seconds: 1_700_000_000 + Int64(number)))
            await log.write(AuditEntry(request, by: .anyone, clock: clock))
        }
    }

    /// The numbers in the paths of all lines that are there.
    private static func numbers(_ reader: inout AuditLogReader) throws -> [Int] {
        var found: [Int] = []
        while let lines = try reader.next() {
            #expect(lines.last == UInt8(ascii: "\n"))
            found += numbers(in: String(decoding: lines, as: UTF8.self))
        }
        return found
    }

    private static func numbers(in text: String) -> [Int] {
        text.matches(of: #/"path":"/services/(\d+)"/#).compactMap { Int($0.output.1) }
    }

    @Test func eachLineIsReadOnceAlthoughFilesAreRenamed() async throws {
        let directory = try TemporaryDirectory("audit")
        let path = directory.file("audit.log")
        let log = AuditLog(path: path, limits: .init(fileBytes: 1_000), time: HandClock())
        var reader = AuditLogReader(path: path)
        let none = try reader.next()
        #expect(none == nil)
        var expected = 0
        // Fewer at a time than the files hold, and at times more than one file.
        for count in [1, 3, 9, 2, 17, 1, 12] {
            await Self.write(expected..<expected + count, to: log)
            let read = try Self.numbers(&reader)
            #expect(read == Array(expected..<expected + count))
            expected += count
            // As after a restart.
            let place = try #require(reader.place.flatMap { AuditLogReader.Place($0.text) })
            #expect(place == reader.place)
            reader = AuditLogReader(path: path, place: place)
        }
        #expect(Files.exists(path + ".2"))
    }

    @Test func aReaderThatWasAwayForTooLongBeginsWithTheOldestFile() async throws {
        let directory = try TemporaryDirectory("audit")
        let path = directory.file("audit.log")
        let log = AuditLog(path: path, limits: .init(fileBytes: 1_000), time: HandClock())
        await Self.write(0..<2, to: log)
        var reader = AuditLogReader(path: path)
        let read = try Self.numbers(&reader)
        #expect(read == [0, 1])
        await Self.write(2..<200, to: log)
        let found = try Self.numbers(&reader)
        let first = try #require(found.first)
        #expect(first > 2 && found == Array(first..<200))
    }

    @Test func aLineThatIsCutIsLeftOut() async throws {
        let directory = try TemporaryDirectory("audit")
        let path = directory.file("audit.log")
        await Self.write(0..<2, to: AuditLog(path: path, time: HandClock()))
        try Files.append(path, Array("{\"time\":".utf8))
        var reader = AuditLogReader(path: path)
        let read = try Self.numbers(&reader)
        #expect(read == [0, 1])
        let none = try reader.next()
        #expect(none == nil)
    }

    @Test func theLogServerGetsWhatWasWrittenBeforeItWasThere() async throws {
        let directory = try TemporaryDirectory("audit")
        let socketPath = directory.file("log.sock")
        var configuration = try DaemonConfiguration(arguments: [
            "--audit-log-driver", "syslog", "--audit-log-opt", "syslog-address=unixgram://\(socketPath)",
        ])
        configuration.auditLog = .file(directory.file("audit.log"))
        let loop = try EventLoop(name: "audit-test")
        defer { loop.stop() }
        let opened = try AuditLog.open(configuration, loop: loop)
        defer { opened.forwarding?.cancel() }
        let log = try #require(opened.log)
        await Self.write(0..<2, to: log)
        let server = Descriptor(owning: socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue), 0))
        _ = try SocketAddress.unix(socketPath).withSockaddr { bind(server.rawValue, $0, $1) }
        var limit = timeval(tv_sec: 60, tv_usec: 0)
        setsockopt(server.rawValue, SOL_SOCKET, SO_RCVTIMEO, &limit, socklen_t(MemoryLayout<timeval>.size))
        await Self.write(2..<3, to: log)
        let number = server.rawValue
        let lines = try await runOnThread(named: "receiver") {
            (0..<3).map { _ in
                var buffer = [UInt8](repeating: 0, count: 4_096)
                let count = recv(number, &buffer, buffer.count, 0)
                return String(decoding: buffer.prefix(max(0, count)), as: UTF8.self)
            }
        }
        #expect(lines.flatMap { Self.numbers(in: $0) } == [0, 1, 2])
        #expect(lines.allSatisfy { $0.contains(" clusterd-audit[\(getpid())]: {\"time\":") }, "\(lines)")
        withExtendedLifetime(server) {}
    }

    @Test(arguments: [
        ["--audit-log-driver", "json-file"], ["--audit-log-driver", "gelf"], ["--audit-log-driver", "carrier-pigeon"],
        ["--audit-log-opt", "tag=x"], ["--audit-log-driver", "syslog", "--audit-log-opt", "tag"],
        ["--audit-log-driver", "syslog", "--audit-log", "off"],
        ["--audit-log-driver", "syslog", "--audit-log-opt", "syslog-address=nowhere"],
    ])
    func wrongSettingsAreRefusedAtTheStart(arguments: [String]) {
        #expect(throws: ConfigurationError.self) { try DaemonConfiguration(arguments: arguments) }
    }
}
