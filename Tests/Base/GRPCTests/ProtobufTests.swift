import Testing

@testable import GRPC

@Suite struct ProtobufTests {
    @Test("numbers, texts, messages and maps have the bytes of the encoding's reference")
    func bytes() {
        let written = ProtobufWriter.message { message in
            message.integer(1, 150)
            message.text(2, "testing")
            message.message(3) { $0.integer(1, 150) }
            message.integer(4, -1)
            message.map(5, ["b": "2", "a": ""])
            message.texts(6, ["", "x"])
            // What is empty is left out.
            message.integer(7, 0)
            message.text(8, "")
            message.flag(9, true)
        }
        #expect(
            written == [0x08, 0x96, 0x01, 0x12, 0x07] + Array("testing".utf8) + [0x1A, 0x03, 0x08, 0x96, 0x01]
                + [0x20] + [UInt8](repeating: 0xFF, count: 9) + [0x01]
                + [0x2A, 0x03, 0x0A, 0x01, 0x61, 0x2A, 0x06, 0x0A, 0x01, 0x62, 0x12, 0x01, 0x32]
                + [0x32, 0x00, 0x32, 0x01, 0x78, 0x48, 0x01])
    }

    @Test func fieldsAreReadAsTheyWereWritten() throws {
        let written = ProtobufWriter.message { message in
            message.integer(1, Int64.min)
            message.text(2, "é")
            message.message(3) { $0.flag(1, true) }
            message.map(4, ["k": "v"])
        }
        var reader = ProtobufReader(written + [0x0D, 1, 0, 0, 0, 0x11, 2, 0, 0, 0, 0, 0, 0, 0])
        #expect(try reader.next()?.signed() == .min)
        #expect(try reader.next()?.text() == "é")
        var inner = try #require(try reader.next()).message()
        #expect(try inner.next()?.flag() == true)
        #expect(try inner.next() == nil)
        let entry = try #require(try reader.next()).textEntry()
        #expect(entry == ("k", "v"))
        // Numbers of fixed width.
        #expect(try reader.next()?.unsigned() == 1)
        #expect(try reader.next()?.unsigned() == 2)
        #expect(try reader.next() == nil)
    }

    @Test(
        "what is no message is refused",
        arguments: [
            [0x08], [0x12, 0x02, 0x61], [0x00, 0x00], [0x0B], [0x0D, 1],
            [0x08] + [UInt8](repeating: 0xFF, count: 10), [0x12] + [UInt8](repeating: 0xFF, count: 9) + [1],
        ] as [[UInt8]])
    func malformed(bytes: [UInt8]) {
        #expect(throws: ProtobufReader.Malformed.self) {
            var reader = ProtobufReader(bytes)
            while try reader.next() != nil {}
        }
    }

    @Test func aFieldOfAnotherTypeIsAnError() throws {
        var reader = ProtobufReader([0x08, 1, 0x12, 1, 0xFF])
        let (number, bytes) = (try #require(try reader.next()), try #require(try reader.next()))
        #expect(throws: ProtobufReader.Malformed.self) { try number.text() }
        #expect(throws: ProtobufReader.Malformed.self) { try bytes.unsigned() }
        #expect(throws: ProtobufReader.Malformed.self) { try bytes.text() }
    }
}
