import Testing

@testable import GRPC

/// Against the examples of RFC 7541, appendix C.
@Suite struct HeaderFieldsTests {
    static func bytes(_ hex: String) -> [UInt8] {
        let digits = hex.filter { $0 != " " }.map { UInt8($0.hexDigitValue ?? 0) }
        return stride(from: 0, to: digits.count, by: 2).map { digits[$0] << 4 | digits[$0 + 1] }
    }

    private static let request = [
        HeaderField(":method", "GET"), HeaderField(":scheme", "http"), HeaderField(":path", "/"),
        HeaderField(":authority", "www.example.com"),
    ]

    @Test("C.4: requests in Huffman's code, of which each uses the table of those before")
    func requests() throws {
        var decoder = HeaderDecoder()
        #expect(try decoder.decode(Self.bytes("8286 8441 8cf1 e3c2 e5f2 3a6b a0ab 90f4 ff")) == Self.request)
        #expect(
            try decoder.decode(Self.bytes("8286 84be 5886 a8eb 1064 9cbf"))
                == Self.request + [HeaderField("cache-control", "no-cache")])
        #expect(
            try decoder.decode(Self.bytes("8287 85bf 4088 25a8 49e9 5ba9 7d7f 8925 a849 e95b b8e8 b4bf")) == [
                HeaderField(":method", "GET"), HeaderField(":scheme", "https"), HeaderField(":path", "/index.html"),
                HeaderField(":authority", "www.example.com"), HeaderField("custom-key", "custom-value"),
            ])
    }

    @Test(
        "C.6: Huffman's code",
        arguments: [
            ("d07a be94 1054 d444 a820 0595 040b 8166 e082 a62d 1bff", "Mon, 21 Oct 2013 20:13:21 GMT"),
            ("9d29 ad17 1863 c78f 0b97 c8e9 ae82 ae43 d3", "https://www.example.com"),
            (
                "94e7 821d d7f2 e6c7 b335 dfdf cd5b 3960 d5af 2708 7f36 72c1 ab27 0fb5 291f 9587 3160 65c0 03ed 4ee5 b106 3d50 07",
                "foo=ASDJKHQKBZXOQWEOPIUAXQWEOIU; max-age=3600; version=1"
            ),
        ])
    func huffman(hex: String, text: String) {
        #expect(HuffmanCode.standard.decode(Self.bytes(hex)[...]) == Array(text.utf8))
    }

    @Test("a code with more padding than a byte, with other padding, or with the end of the text in it is refused")
    func badPadding() {
        #expect(HuffmanCode.standard.decode([0x1F, 0xFF]) == nil)
        #expect(HuffmanCode.standard.decode([0x18]) == nil)
        #expect(HuffmanCode.standard.decode([0xFF, 0xFF, 0xFF, 0xFF]) == nil)
    }

    @Test func encodedHeadersDecodeToTheSame() throws {
        let fields = [
            HeaderField(":status", "200"), HeaderField("content-type", "application/grpc"),
            HeaderField("long", String(repeating: "x", count: 1000)), HeaderField("grpc-status", "0"),
        ]
        var decoder = HeaderDecoder()
        for _ in 0..<2 { #expect(try decoder.decode(HeaderEncoder.encode(fields)) == fields) }
    }

    @Test("the table forgets its oldest fields; unknown places, long lists and too large tables are refused")
    func limits() throws {
        var decoder = HeaderDecoder()
        // `x: yyy…` of 2000 bytes, to be kept; two of three fit.
        let value = [UInt8](repeating: 0x79, count: 2000)
        for name in [0x61, 0x62, 0x63] as [UInt8] {
            _ = try decoder.decode([0x40, 1, name, 0x7F, 0xD1, 0x0E] + value)
        }
        #expect(try decoder.decode([0x80 | 62])[0].name == "c")
        #expect(try decoder.decode([0x80 | 63])[0].name == "b")
        for bytes in [[0x80 | 64], [0x80], [0x3F, 0xFF, 0xFF, 0x7F], [0x7F, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF]] as [[UInt8]]
        {
            #expect(throws: HTTP2Error.self) { try decoder.decode(bytes) }
        }
        let many = [UInt8](repeating: 0x80 | 62, count: 40)
        #expect(throws: HTTP2Error(.tooMuch, "header fields of more than 65536 bytes")) { try decoder.decode(many) }
    }
}
