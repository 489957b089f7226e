import Channels
import ContainerTestSupport
import DockerAPI
import Foundation
import Glibc
import Images
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Engine

struct LogDriverTests {
    private static let record: ContainerRecord = {
        var specification = ContainerSpecification(
            id: String(repeating: "ab", count: 32), name: "web", image: "shop:1",
            network: ContainerNetwork(namespacePath: nil, hosts: "", resolverConfiguration: ""))
        specification.labels = ["team": "red", "other": "x"]
        specification.environment = ["STAGE=test=1"]
        return ContainerRecord(
            specification: specification, image: ContentDigest("sha256:" + String(repeating: "cd", count: 32))!,
            arguments: ["serve", "all"], stopSignal: 15,
            createdAt: Timestamp(seconds: 1_700_000_000))
    }()
    private static let source = LogSource(
        record, options: ["tag": "{{.Name}}/{{.ID}}", "labels": "team", "env": "STAGE"], host: "node1")
    private static let line = ContainerLogLine(
        timestamp: Timestamp(seconds: 1_765_000_025, nanoseconds: 12_345_678), stream: .stderr, isPartial: false,
        bytes: Array("it \"broke\"".utf8))

    private static func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }

    @Test(arguments: ["", "rfc3164", "rfc5424", "rfc5424micro"])
    func lineBreakInATagDoesNotSplitTheMessage(format: String) throws {
        let source = LogSource(Self.record, options: ["tag": "a\r\n<0>b"], host: "node1")
        let message = try SyslogFormat(["syslog-format": format], isLocal: true).encode(Self.line, from: source)
        #expect(message.firstIndex { $0 < 0x20 } == message.count - 1)
        #expect(Self.text(message).contains("a__<0>b"))
    }

    @Test("a line in each of syslog's forms")
    func syslog() throws {
        let stderr = 3 * 8 + 3
        let expected = [
            "": "<\(stderr)>Dec  6 05:47:05 web/abababababab[abababababab]: it \"broke\"\n",
            "rfc3164": "<\(stderr)>Dec  6 05:47:05 node1 web/abababababab[abababababab]: it \"broke\"\n",
            "rfc5424":
                "<\(stderr)>1 2025-12-06T05:47:05Z node1 web/abababababab abababababab web/abababababab - it \"broke\"\n",
            "rfc5424micro":
                "<\(stderr)>1 2025-12-06T05:47:05.012345Z node1 web/abababababab abababababab web/abababababab - it \"broke\"\n",
        ]
        for (format, text) in expected {
            let format = try SyslogFormat(["syslog-format": format], isLocal: true)
            #expect(Self.text(format.encode(Self.line, from: Self.source)) == text)
        }
        #expect(throws: EngineError.self) { try SyslogFormat(["syslog-facility": "kernel"], isLocal: true) }
    }

    @Test("GELF is JSON, and a long message goes in chunks that give the message again")
    func gelf() throws {
        let bytes = GELFFormat.encode(Self.line, from: Self.source)
        let object = try #require(try JSONSerialization.jsonObject(with: Data(bytes)) as? [String: Any])
        #expect(object["short_message"] as? String == "it \"broke\"")
        #expect(object["level"] as? Int == 3)
        #expect(object["_team"] as? String == "red")
        #expect(object["_STAGE"] as? String == "test=1")
        #expect(object["_other"] == nil)
        let destination = try #require(
            try LogDestination(LogSettings(driver: "gelf", options: ["gelf-address": "udp://127.0.0.1:1"])))
        var empty = Self.line
        empty.bytes = []
        #expect([Self.line, empty].map { destination.encode($0, from: Self.source).count } == [1, 0])
        #expect(Self.text(bytes).contains("\"timestamp\":1765000025.012"))
        let message = (0..<20_000).map { UInt8(truncatingIfNeeded: $0) }
        let chunks = GELFFormat.datagrams(message, id: Array(1...8))
        #expect(chunks.count == 3)
        #expect(
            chunks.allSatisfy {
                $0.count <= GELFFormat.datagram && $0.prefix(10) == [0x1e, 0x0f, 1, 2, 3, 4, 5, 6, 7, 8]
            })
        #expect(chunks.map { $0[10] } == [0, 1, 2])
        #expect(chunks.flatMap { $0.dropFirst(12) } == message)
        #expect(GELFFormat.datagrams([UInt8](repeating: 0, count: 2 << 20), id: Array(1...8)).isEmpty)
    }

    @Test("fluentd gets MessagePack")
    func fluentd() {
        let bytes = FluentdFormat(hasNanoseconds: true).encode(Self.line, from: Self.source)
        let tag = Array("web/abababababab".utf8)
        let head: [UInt8] = [0x93, 0xa0 | UInt8(tag.count)] + tag + [0xd7, 0x00]
        #expect(Array(bytes.prefix(head.count)) == head)
        #expect(
            Array(bytes[head.count..<(head.count + 11)]) == [
                0x69, 0x33, 0xc3, 0x59, 0x00, 0xbc, 0x61, 0x4e, 0xde, 0, 6,
            ])
        #expect(Self.text(bytes).hasSuffix("team\u{FFFD}red"))
    }

    @Test("a line feed in a journal's field comes with a length")
    func journal() {
        var line = Self.line
        line.bytes = Array("a\nb".utf8)
        let bytes = JournalFormat.encode(line, from: Self.source)
        #expect(
            bytes.starts(with: Array("MESSAGE\n".utf8) + [3, 0, 0, 0, 0, 0, 0, 0] + Array("a\nb\nPRIORITY=3\n".utf8)))
        #expect(Self.text(bytes).contains("TEAM=red\n"))
        #expect(JournalFormat.fieldName("com.example/role") == "COM_EXAMPLE_ROLE")
        #expect(JournalFormat.fieldName("_1") == nil)
    }

    @Test(
        "details of a log are the tag, labels and variables that its options name",
        arguments: [
            ([:], ""), (["labels": "team,none", "env": "STAGE"], "STAGE=test%3D1,team=red"),
            (["labels-regex": "^(team|oth)", "env": "x"], "other=x,team=red"),
            (["env-regex": "[A-Z]{5}"], "STAGE=test%3D1"),
            (["labels-regex": "("], ""),
            (["tag": "{{index .ContainerLabels \"team\"}}", "labels": "team"], "tag=red,team=red"),
        ] as [([String: String], String)])
    func details(options: [String: String], text: String) {
        var record = Self.record
        record.specification.logOptions = options
        #expect(LogSource.details(of: record) == text)
    }

    @Test(
        "addresses of log servers",
        arguments: [
            ("syslog", ["syslog-address": "udp://logs:1514"], LogDestination.Address.host("logs", 1514)),
            ("syslog", ["syslog-address": "tcp://[::1]"], .host("[::1]", 514)),
            ("syslog", [:], .socket("/dev/log")), ("fluentd", [:], .host("127.0.0.1", 24_224)),
            ("fluentd", ["fluentd-address": "unix:///run/f.sock"], .socket("/run/f.sock")),
            ("gelf", ["gelf-address": "udp://10.0.0.1:12201"], .host("10.0.0.1", 12_201)),
            ("syslog", ["syslog-address": "tcp+tls://logs:6514"], .host("logs", 6514)),
            ("fluentd", ["fluentd-address": "tls://logs"], .host("logs", 24_224)),
        ])
    func addresses(driver: String, options: [String: String], address: LogDestination.Address) throws {
        #expect(try LogDestination(LogSettings(driver: driver, options: options))?.address == address)
    }

    @Test(
        "an address that leads nowhere is refused",
        arguments: ["", "logs:514", "udp://", "udp://:514", "http://a:1", "udp://a:0", "unix://x", "tls://a:1"])
    func refusedAddresses(text: String) {
        #expect(throws: EngineError.self) {
            try LogDestination(LogSettings(driver: "syslog", options: ["syslog-address": text]))
        }
    }

    @Test("with TLS, lines go to a server that proves who it is, and so does the client")
    func securedServer() async throws {
        let folder = try TemporaryDirectory()
        // No handshake takes too long on a busy machine: this clock stands.
        let loop = try EventLoop(name: "log-server", time: HandClock())
        defer { loop.stop() }
        let authority = CertificateAuthority.make(clusterID: "logs")
        let (key, clientKey) = (PrivateKey.generate(), PrivateKey.generate())
        let certificate = try authority.issueServer(
            for: key, name: "logs", of: "logs", places: ["localhost", "127.0.0.1"])
        let client = try authority.issue(
            CertificateRequest(signedBy: clientKey), to: try #require(ClientIdentity(name: "node1", role: .admin)),
            of: "logs", validity: CertificateAuthority.clientValidity)
        for (name, pem) in [("ca", authority.root.pem), ("cert", client.pem), ("key", clientKey.pem)] {
            try Files.write(folder.file(name), pem)
        }
        let context = try TLSContext.apiServer(key: key, chain: [certificate], clientRoots: [authority.root])
        let received = Promise<(client: String?, bytes: [UInt8])>()
        let listener = try SocketListener(on: .ipv4(.loopback, 0), loop: loop) { stream in
            // Ends with the connection.
            Task {
                let secured = try await TLSStream.handshake(over: stream, context, within: .seconds(60), on: loop)
                while let bytes = try? await secured.read(upTo: 4_096), !bytes.isEmpty {
                    received.resolve((secured.peer?.client?.name, bytes))
                }
            }
        }
        let port = try #require(listener.address.port)
        func destination(_ host: String, _ options: [String: String]) throws -> LogDestination {
            let address = ["syslog-address": "tcp+tls://\(host):\(port)", "syslog-format": "rfc5424"]
            let settings = try LogSettings(driver: "syslog", options: options.merging(address) { $1 })
            return try #require(try LogDestination(settings))
        }
        // This host trusts nobody who calls himself so.
        await #expect(throws: TLSError.self) { try await LogSink.open(destination("127.0.0.1", [:]), loop: loop) }
        try await LogSink.open(destination("127.0.0.1", ["syslog-tls-skip-verify": "true"]), loop: loop).close()
        #expect(throws: EngineError.self) { try destination("localhost", ["syslog-tls-cert": "/cert"]) }

        let secured = try destination(
            "localhost",
            [
                "syslog-tls-ca-cert": folder.file("ca"), "syslog-tls-cert": folder.file("cert"),
                "syslog-tls-key": folder.file("key"),
            ])
        let message = try #require(secured.encode(Self.line, from: Self.source).first)
        let sink = try await LogSink.open(secured, loop: loop)
        try await sink.send(message, SystemTime())
        let outcome = await received.value
        #expect(outcome.client == "node1" && outcome.bytes == message)
        // Each message begins with its length.
        let parts = Self.text(message).split(separator: " ", maxSplits: 1)
        #expect(Int(parts[0]) == parts[1].utf8.count && parts[1].hasPrefix("<27>1 "))
        sink.close()
        listener.close()
    }

    @Test("the kernel soon asks a silent log server whether it is still there")
    func silentServer() async throws {
        let loop = try EventLoop(name: "log-server")
        defer { loop.stop() }
        let accepted = Promise<SocketStream>()
        let listener = try SocketListener(on: .ipv4(.loopback, 0), loop: loop) { accepted.resolve($0) }
        let settings = try LogSettings(driver: "syslog", options: ["syslog-address": "tcp://\(listener.address)"])
        let sink = try await LogSink.open(try #require(try LogDestination(settings)), loop: loop)
        let server = await accepted.value
        // Of proc(5): the addresses, the state (1 is a connection), and the timer that runs (2 is keepalive) with the time left.
        let port = String(try #require(listener.address.port), radix: 16, uppercase: true)
        let remote = "0100007F:" + String(repeating: "0", count: 4 - port.count) + port
        let lines = try Files.readText("/proc/self/net/tcp").split(separator: "\n").map { $0.split(separator: " ") }
        let connection = try #require(lines.first { $0[2] == remote && $0[3] == "01" })
        let timer = connection[5].split(separator: ":")
        #expect(timer[0] == "02")
        #expect(try #require(Int(timer[1], radix: 16)) <= 60 * sysconf(Int32(_SC_CLK_TCK)))
        sink.close()
        server.close()
        listener.close()
    }

    @Test("a connection that the log server has ended takes no more lines, which would be lost")
    func endedConnection() async throws {
        let loop = try EventLoop(name: "log-server")
        defer { loop.stop() }
        let accepted = Promise<SocketStream>()
        let listener = try SocketListener(on: .ipv4(.loopback, 0), loop: loop) { accepted.resolve($0) }
        let settings = try LogSettings(driver: "syslog", options: ["syslog-address": "tcp://\(listener.address)"])
        let sink = try await LogSink.open(try #require(try LogDestination(settings)), loop: loop)
        let server = await accepted.value
        server.close()
        guard case .stream(let stream) = sink else {
            Issue.record("no stream")
            return
        }
        try await eventually { !stream.isClear }
        await #expect(throws: (any Error).self) { try await sink.send(Array("line\n".utf8), SystemTime()) }
        listener.close()
    }

    private final class Received: Sendable { let text = Mutex("") }

    @Test("a log server that ends its own side of each connection gets all lines")
    func halfClosingServer() async throws {
        let loop = try EventLoop(name: "log-server")
        defer { loop.stop() }
        let received = Received()
        let listener = try SocketListener(on: .ipv4(.loopback, 0), loop: loop) { stream in
            // Ends with the connection.
            Task {
                try await stream.shutdownWrite()
                while let bytes = try? await stream.read(upTo: 4_096), !bytes.isEmpty {
                    received.text.withLock { $0 += Self.text(bytes) }
                }
                stream.close()
            }
        }
        let settings = try LogSettings(driver: "syslog", options: ["syslog-address": "tcp://\(listener.address)"])
        var server = LogConnection(to: try #require(try LogDestination(settings)), for: "web", loop: loop)
        for number in 0..<20 { try await server.send(Array("line \(number)\n".utf8)) }
        server.close()
        try await eventually {
            let text = received.text.withLock { $0 }
            return (0..<20).allSatisfy { text.contains("line \($0)\n") }
        }
        listener.close()
    }

    @Test("output is sent of a container that starts again just as the sending ends")
    func startAtTheEnd() async throws {
        let loop = try EventLoop(name: "forwarders")
        defer { loop.stop() }
        let forwarders = LogForwarders(loop: loop)
        let rounds = Atomic(0)
        forwarders.begin("web") {
            // The start comes after the last look at the log.
            if rounds.wrappingAdd(1, ordering: .relaxed).newValue == 1 { forwarders.begin("web") {} }
        }
        try await eventually { !forwarders.isSending("web") }
        #expect(rounds.load(ordering: .relaxed) == 2)
    }

    @Test func removalWaitsForALogServerOnlyUpToItsLimit() async throws {
        let clock = HandClock()
        let loop = try EventLoop(name: "forwarders", time: clock)
        defer { loop.stop() }
        let forwarders = LogForwarders(loop: loop)
        forwarders.begin("web") { try? await clock.sleep(for: .seconds(1_000_000)) }
        async let finished: Void = forwarders.finish("web")
        try await clock.advance(by: LogForwarders.lastLines) { !forwarders.isSending("web") }
        await finished
        try await eventually { clock.sleeping == 0 }
    }

    @Test(
        "lines written while the log server is away arrive, each once",
        .enabled(if: canRunContainers))
    func awayAndBack() async throws {
        let node = try await TestNode.open(try TestFolder())
        let path = node.folder.path + "/log.sock"
        var specification = node.specification("for i in 1 2 3; do echo line $i; sleep 0.1; done")
        specification.logDriver = "syslog"
        specification.logOptions = ["syslog-address": "unixgram://\(path)", "tag": "t"]
        let id = try await node.run(specification)
        _ = try await node.engine.wait(id)
        // Only now there is somebody who listens.
        let server = Descriptor(owning: socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue), 0))
        _ = try SocketAddress.unix(path).withSockaddr { bind(server.rawValue, $0, $1) }
        var limit = timeval(tv_sec: 60, tv_usec: 0)
        setsockopt(server.rawValue, SOL_SOCKET, SO_RCVTIMEO, &limit, socklen_t(MemoryLayout<timeval>.size))
        let number = server.rawValue
        let lines = try await runOnThread(named: "receiver") {
            (0..<3).map { _ in
                var buffer = [UInt8](repeating: 0, count: 4_096)
                let count = recv(number, &buffer, buffer.count, 0)
                return String(decoding: buffer.prefix(max(0, count)), as: UTF8.self)
            }
        }
        #expect(lines.map { $0.split(separator: ": ").last.map(String.init) } == ["line 1\n", "line 2\n", "line 3\n"])
        try await node.engine.remove(id)
        withExtendedLifetime(server) {}
        await node.close()
    }
}
