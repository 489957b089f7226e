import TestSupport
import Testing

@testable import GRPC

@Suite struct HTTP2StateTests {
    /// Both ends of a connection, without a network.
    private struct Link {
        var client = HTTP2State(.client)
        var server = HTTP2State(.server)
        var begun: [UInt32] = []

        init() { settle() }

        /// Carries bytes until both have nothing to say.
        mutating func settle() {
            while !client.output.isEmpty || !server.output.isEmpty {
                begun += server.receive(client.takeOutput())
                _ = client.receive(server.takeOutput())
            }
        }

        mutating func open() throws -> UInt32 {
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
                if count == 0 { return sent }
                sent += count
            }
        }
        var sent = try send(0)
        #expect(sent == HTTP2State.Limits.streamWindow)
        var received = 0
        while let piece = try link.server.take(id) {
            if case .data(let bytes) = piece { received += bytes.count }
            link.settle()
            if received == HTTP2State.Limits.streamWindow { sent = try send(sent) }
        }
        #expect(received == sent && sent > HTTP2State.Limits.streamWindow)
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

    @Test("violations of the protocol end the connection, and the other end hears why")
    func violations() {
        func frame(_ kind: Frame.Kind, _ stream: UInt32, _ payload: [UInt8] = [], flags: UInt8 = 0) -> Frame {
            Frame(kind: kind, flags: flags, stream: stream, payload: payload)
        }
        let fields = HeaderEncoder.encode([HeaderField(":path", "/")])
        let cases: [([Frame], HTTP2Error.Code)] = [
            ([frame(.data, 0)], .protocolError), ([frame(.headers, 2, fields, flags: 4)], .protocolError),
            ([frame(.headers, 1, fields), frame(.ping, 0, .init(repeating: 0, count: 8))], .protocolError),
            ([frame(.continuation, 1, fields, flags: 4)], .protocolError), ([frame(.push, 1)], .protocolError),
            ([frame(.headers, 1, [0x80], flags: 4)], .compression), ([frame(.ping, 0, [1])], .frameSize),
            ([frame(.settings, 0, [1])], .frameSize), ([frame(.windowUpdate, 0, [0, 0, 0, 0])], .flowControl),
            ([frame(.headers, 1, fields, flags: 5), frame(.data, 1, [1])], .protocolError),
            ([frame(.data, 1, [9, 0], flags: 8)], .protocolError),
        ]
        for (frames, code) in cases {
            var server = HTTP2State(.server)
            _ = server.takeOutput()
            _ = server.receive(HTTP2State.preface + frames.flatMap(\.bytes))
            #expect(server.failure?.code == code)
            #expect(server.output.suffix(4) == [0, 0, 0, UInt8(code.number)])
        }
        var server = HTTP2State(.server)
        _ = server.receive(Array("GET / HTTP/1.1\r\nHost: x\r\n\r\n".utf8))
        #expect(server.failure?.code == .protocolError)
    }

    @Test func damagedInputEndsAConnectionAtWorst() async throws {
        var link = Link()
        var client = HTTP2State(.client)
        var bytes = client.takeOutput()
        let id = try client.open([HeaderField(":path", "/a"), HeaderField("x", "y")])
        _ = try client.send([UInt8](repeating: 1, count: 100)[...], on: id, isLast: true)
        bytes += client.takeOutput()
        link.settle()
        let spice: [[UInt8]] = [[0, 0, 4, 8, 0, 0, 0, 0, 0], [0xFF, 0xFF, 0xFF], [0, 0, 0, 0, 1, 0, 0, 0, 1]]
        try await Mutator([bytes], spice: spice, seed: 5).feed { bytes, mutator in
            var server = HTTP2State(.server)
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
