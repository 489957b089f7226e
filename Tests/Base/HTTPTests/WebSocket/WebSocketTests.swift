import Platform
import TestSupport
import Testing

@testable import HTTP

@Suite(.timeLimit(.minutes(15))) struct WebSocketTests {
    /// A client's frame.
    private static func frame(_ first: UInt8, _ payload: [UInt8], mask: [UInt8] = [1, 2, 3, 4]) -> [UInt8] {
        let length: [UInt8] =
            payload.count < 126
            ? [0x80 | UInt8(payload.count)] : [0x80 | 126, UInt8(payload.count >> 8), UInt8(payload.count & 255)]
        return [first] + length + mask + payload.enumerated().map { $0.element ^ mask[$0.offset & 3] }
    }

    private func events(_ pieces: [[UInt8]]) throws -> [WebSocketDecoder.Event] {
        var decoder = WebSocketDecoder()
        var events: [WebSocketDecoder.Event] = []
        for piece in pieces {
            decoder.feed(piece)
            while let event = try decoder.next() { events.append(event) }
        }
        return events
    }

    /// RFC 6455, section 5.7.
    @Test func readsTheExamplesOfTheStandard() throws {
        let hello: [UInt8] = [0x81, 0x85, 0x37, 0xfa, 0x21, 0x3d, 0x7f, 0x9f, 0x4d, 0x51, 0x58]
        #expect(try events([hello]) == [.data(Array("Hello".utf8))])
        #expect(try events([Self.frame(0x89, Array("Hello".utf8))]) == [.ping(Array("Hello".utf8))])
        #expect(try events([Self.frame(0x88, [3, 232])]) == [.close])
    }

    @Test func payloadIsTheSameHoweverItIsCut() throws {
        let payload = (0..<1_000).map { UInt8($0 & 255) }
        // A message of two frames, a ping between them.
        let bytes =
            Self.frame(0x02, Array(payload[..<700])) + Self.frame(0x89, [7]) + Self.frame(0x80, Array(payload[700...]))
        for size in [1, 3, 127, 5_000] {
            let pieces = stride(from: 0, to: bytes.count, by: size).map {
                Array(bytes[$0..<min($0 + size, bytes.count)])
            }
            let events = try events(pieces)
            let data = events.flatMap { if case .data(let bytes) = $0 { bytes } else { [UInt8]() } }
            #expect(data == payload)
            #expect(events.contains(.ping([7])))
        }
    }

    @Test(
        arguments: [
            [0x82, 0x01, 0x00],  // not masked
            [0xc2, 0x80, 0, 0, 0, 0],  // reserved bits
            [0x83, 0x80, 0, 0, 0, 0],  // unknown operation
            [0x09, 0x80, 0, 0, 0, 0],  // a ping in pieces
            [0x89, 0xfe, 0, 126, 0, 0, 0, 0],  // a long ping
            [0x80, 0x80, 0, 0, 0, 0],  // goes on with nothing
            [0x02, 0x80, 0, 0, 0, 0, 0x82, 0x80, 0, 0, 0, 0],  // a message in a message
            [0x82, 0xff, 255, 255, 255, 255, 255, 255, 255, 255, 0, 0, 0, 0],
        ] as [[UInt8]])
    func malformedFramesAreRefused(_ bytes: [UInt8]) {
        #expect(throws: WebSocketDecoder.Malformed.self) { try events([bytes]) }
    }

    private static func request(_ more: String) -> String {
        "GET /ws HTTP/1.1\r\nHost: here:1\r\nConnection: keep-alive, Upgrade\r\nUpgrade: websocket\r\n"
            + "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\(more)\r\n"
    }

    @Test func carriesBytesBothWaysAndSaysGoodbye() async throws {
        try await TestServer.run { request in
            try .webSocket(request) { stream in
                while case let bytes = try await stream.read(upTo: 3), !bytes.isEmpty { try await stream.write(bytes) }
            }
        } using: { test in
            let stream = try await test.connect()
            defer { stream.close() }
            let head = Self.request("Sec-WebSocket-Version: 13\r\nOrigin: http://here:1\r\n")
            try await stream.write(Array(head.utf8) + Self.frame(0x82, Array("hello".utf8)))
            let answer = try await stream.text(until: "lo")
            #expect(answer.hasPrefix("HTTP/1.1 101 "))
            // The value of RFC 6455, section 1.3.
            #expect(answer.contains("Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n"))
            #expect(answer.hasSuffix("\r\n\r\n\u{fffd}\u{3}hel\u{fffd}\u{2}lo"))
            try await stream.write(Self.frame(0x88, [3, 232]))
            var rest: [UInt8] = []
            while case let bytes = try await stream.read(upTo: 100), !bytes.isEmpty { rest += bytes }
            #expect(rest == [0x88, 2, 3, 232])
        }
    }

    @Test(
        arguments: [
            ("", 400), ("Sec-WebSocket-Version: 8\r\n", 400),
            ("Sec-WebSocket-Version: 13\r\nOrigin: https://elsewhere\r\n", 403),
        ])
    func otherRequestsAreRefused(_ more: String, _ status: Int) async throws {
        try await TestServer.run {
            try .webSocket($0) { _ in }
        } using: { test in
            let answer = try await test.exchange(Self.request("Connection: close\r\n" + more), until: "}\n")
            #expect(answer.hasPrefix("HTTP/1.1 \(status) "))
        }
    }
}
