import TestSupport
import Testing

@testable import GRPC

@Suite struct HTTP2SessionTests {
    /// Both ends of a connection, without a network.
    private struct Link {
        let client = HTTP2Session(.client)
        let server = HTTP2Session(.server)
        var begun: [Int32] = []

        init() { settle() }

        /// Carries bytes until both have nothing to say.
        mutating func settle() {
            while !client.output.isEmpty || !server.output.isEmpty {
                begun += server.receive(client.takeOutput())
                _ = client.receive(server.takeOutput())
            }
        }

        mutating func open() throws -> Int32 {
            let id = try client.open([HeaderField(":path", "/a")])
            settle()
            return id
        }
    }

    @Test func fieldsDataAndTrailersArriveInOrder() throws {
        var link = Link()
        let id = try link.open()
        #expect(link.begun == [id])
        #expect(try link.client.send([1, 2, 3], on: id, isLast: true) == 3)
        link.settle()
        #expect(try link.server.take(id) == .fields([HeaderField(":path", "/a")]))
        #expect(try link.server.take(id) == .data([1, 2, 3]))
        #expect(try link.server.take(id) == .end)
        #expect(try link.server.take(id) == nil)
        try link.server.send([HeaderField("grpc-status", "0")], on: id, isLast: true)
        link.settle()
        #expect(try link.client.take(id) == .fields([HeaderField("grpc-status", "0")]))
        #expect(try link.client.take(id) == .end)
        link.client.close(id)
        link.server.close(id)
        // Both had ended: nobody says more.
        #expect(link.client.output.isEmpty && link.server.output.isEmpty)
        #expect(link.client.failure == nil && link.server.failure == nil)
    }

    @Test("a sender stops where the other end takes nothing, and goes on when it does")
    func flowControl() throws {
        var link = Link()
        let id = try link.open()
        let bytes = [UInt8](repeating: 7, count: 3 << 20)
        func send(_ start: Int) throws -> Int {
            var sent = start
            while true {
                let count = try link.client.send(bytes[sent...], on: id, isLast: false)
                link.settle()
                guard let count else { return sent }
                sent += count
            }
        }
        var sent = try send(0)
        #expect(sent == HTTP2Session.Limits.streamWindow)
        var received = 0
        while let piece = try link.server.take(id) {
            if case .data(let bytes) = piece { received += bytes.count }
            link.settle()
            if received == HTTP2Session.Limits.streamWindow { sent = try send(sent) }
        }
        #expect(received == sent && sent > HTTP2Session.Limits.streamWindow)
    }

    @Test func aStreamThatIsLetGoIsTakenBackAtTheOtherEnd() throws {
        var link = Link()
        let id = try link.open()
        link.client.close(id)
        link.settle()
        #expect(try link.server.take(id) == .fields([HeaderField(":path", "/a")]))
        #expect(throws: HTTP2Error.self) { try link.server.take(id) }
        // The connection goes on.
        _ = try link.open()
        #expect(link.begun.count == 2 && link.server.failure == nil)
    }

    @Test("a server that answers before it has heard all ends the stream well")
    func earlyAnswer() throws {
        var link = Link()
        let id = try link.open()
        try link.server.send([HeaderField("grpc-status", "0")], on: id, isLast: true)
        link.server.close(id)
        link.settle()
        #expect(try link.client.send([1], on: id, isLast: true) == 1)
        #expect(try link.client.take(id) == .fields([HeaderField("grpc-status", "0")]))
        #expect(try link.client.take(id) == .end)
        link.client.close(id)
        #expect(link.client.output.isEmpty)
    }

    @Test func longFieldsComeInSeveralFrames() throws {
        var link = Link()
        let field = HeaderField("exclude-patterns", String(repeating: "x", count: 40_000))
        let id = try link.client.open([field])
        link.settle()
        #expect(try link.server.take(id) == .fields([field]))
    }

    @Test func unreadStreamsDoNotBlockAnother() throws {
        var link = Link()
        let chunk = [UInt8](repeating: 7, count: 64 << 10)[...]
        for _ in 0..<3 {
            let unread = try link.open()
            while try link.client.send(chunk, on: unread, isLast: false) != nil { link.settle() }
        }
        let id = try link.open()
        for _ in 0..<200 {
            try #require(try link.client.send(chunk, on: id, isLast: false) != nil)
            link.settle()
            while try link.server.take(id) != nil {}
            link.settle()
        }
    }

    @Test func closingAnUnreadStreamFreesItsShareOfTheWindow() throws {
        var link = Link()
        let chunk = [UInt8](repeating: 7, count: HTTP2Session.Limits.output)[...]
        for round in 0..<60 {
            let id = try link.open()
            try #require(try link.client.send(chunk, on: id, isLast: false) == chunk.count)
            // In every other round, the data arrives after the stream is closed.
            if round.isMultiple(of: 2) { link.settle() }
            link.server.close(id)
            link.settle()
        }
    }

    private enum Kind: UInt8 {
        case data, headers, priority, reset, settings, push, ping, goAway, windowUpdate, continuation
    }

    private static func frame(_ kind: Kind, _ stream: UInt8, _ payload: [UInt8] = [], flags: UInt8 = 0) -> [UInt8] {
        [0, UInt8(payload.count >> 8), UInt8(payload.count & 255), kind.rawValue, flags, 0, 0, 0, stream] + payload
    }

    @Test func aPingIsAcknowledged() {
        let link = Link()
        _ = link.server.receive(Self.frame(.ping, 0, Array(1...8)))
        #expect(link.server.output == Self.frame(.ping, 0, Array(1...8), flags: 1))
    }

    @Test func aPeerThatPingsAndNeverReadsIsDisconnected() {
        let link = Link()
        let pings = Array(repeatElement(Self.frame(.ping, 0, Array(1...8)), count: 500).joined())
        for _ in 0...HTTP2Session.Limits.unreadOutput / pings.count { _ = link.server.receive(pings) }
        #expect(link.server.failure?.code == .tooMuch)
    }

    @Test func afterGoAwayAcceptedStreamsFinishAndOthersFail() throws {
        var link = Link()
        let (accepted, late) = (try link.open(), try link.open())
        _ = link.client.receive(Self.frame(.goAway, 0, [0, 0, 0, UInt8(accepted), 0, 0, 0, 0]))
        #expect(throws: HTTP2Error.self) { try link.client.take(late) }
        #expect(throws: HTTP2Error.self) { try link.client.take(link.open()) }
        try link.server.send([HeaderField("grpc-status", "0")], on: accepted, isLast: true)
        link.settle()
        #expect(try link.client.take(accepted) == .fields([HeaderField("grpc-status", "0")]))
    }

    @Test func aStreamWaitsForThePeersLimitOfConcurrentStreams() throws {
        var link = Link()
        _ = link.client.receive(Self.frame(.settings, 0, [0, 3, 0, 0, 0, 1]))
        _ = link.client.takeOutput()
        let (first, second) = (try link.open(), try link.open())
        #expect(try link.client.send([UInt8]()[...], on: second, isLast: true) == nil)
        link.client.close(first)
        #expect(try link.client.send([UInt8]()[...], on: second, isLast: true) == 0)
    }

    @Test func aProtocolViolationEndsTheConnectionWithGoAway() {
        func frame(_ kind: Kind, _ stream: UInt8, _ payload: [UInt8] = [], flags: UInt8 = 0) -> [UInt8] {
            Self.frame(kind, stream, payload, flags: flags)
        }
        // `:path: /` in HPACK's static table.
        let fields: [UInt8] = [0x84]
        let request = frame(.headers, 1, fields, flags: 4)
        let (protocolError, frameSize, compression, tooMuch): (UInt32, UInt32, UInt32, UInt32) = (1, 6, 9, 11)
        let cases: [([[UInt8]], UInt32)] = [
            ([frame(.data, 0)], protocolError), ([frame(.headers, 2, fields, flags: 4)], protocolError),
            ([frame(.headers, 1, fields), frame(.ping, 0, Array(1...8))], protocolError),
            ([frame(.continuation, 1, fields, flags: 4)], protocolError),
            ([frame(.push, 1, [0, 0, 0, 2], flags: 4)], protocolError),
            ([frame(.headers, 1, [0x80], flags: 4)], compression), ([frame(.ping, 0, [1])], frameSize),
            ([frame(.settings, 0, [1])], frameSize), ([frame(.windowUpdate, 0, [0, 0, 0, 0])], protocolError),
            ([frame(.headers, 1, fields, flags: 5), frame(.data, 1, [1])], 5),
            ([request, frame(.data, 1, [9, 0], flags: 8)], protocolError), ([request, request], protocolError),
            ([frame(.headers, 1, Array(repeating: 0x84, count: 2_000), flags: 4)], tooMuch),
        ]
        for (frames, code) in cases {
            let server = Link().server
            _ = server.receive(Array(frames.joined()))
            #expect(server.failure?.code.number == code, "\(frames)")
            #expect(server.output.dropFirst(3).first == Kind.goAway.rawValue, "\(frames)")
            #expect(server.output.dropFirst(16).first == UInt8(code), "\(frames)")
        }
        let server = HTTP2Session(.server)
        _ = server.receive(Array("GET / HTTP/1.1\r\nHost: x\r\n\r\n".utf8))
        #expect(server.failure?.code == .protocolError)
    }

    @Test func corruptInputEndsAConnectionAtWorst() async throws {
        let client = HTTP2Session(.client)
        var bytes = client.takeOutput()
        let id = try client.open([HeaderField(":path", "/a"), HeaderField("x", "y")])
        _ = try client.send([UInt8](repeating: 1, count: 100)[...], on: id, isLast: true)
        bytes += client.takeOutput()
        let spice: [[UInt8]] = [[0, 0, 4, 8, 0, 0, 0, 0, 0], [0xFF, 0xFF, 0xFF], [0, 0, 0, 0, 1, 0, 0, 0, 1]]
        try await Mutator([bytes], spice: spice, seed: 5).feed { bytes, mutator in
            let server = HTTP2Session(.server)
            var isRead = false
            for piece in mutator.pieces(of: bytes) {
                for id in server.receive(piece) {
                    while let piece = try? server.take(id), piece != .end { isRead = true }
                }
            }
            return isRead
        }
    }
}
