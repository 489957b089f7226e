import FoundationEssentials

/// The status among the fields behind the last message.
extension GRPCStatus {
    var trailers: [HeaderField] {
        var fields = [HeaderField("grpc-status", "\(code.number)")]
        if !message.isEmpty { fields.append(HeaderField("grpc-message", Self.escape(message))) }
        if !details.isEmpty {
            fields.append(HeaderField("grpc-status-details-bin", Data(encoded).base64EncodedString()))
        }
        return fields
    }

    /// Nil if the call has ended well.
    static func read(_ trailers: [HeaderField]) -> GRPCStatus? {
        guard let text = trailers["grpc-status"] else {
            let status = trailers[":status"].map { ": HTTP status \($0.prefix(10))" } ?? ""
            return GRPCStatus(.unknown, "the call has ended without a status\(status)")
        }
        if text == "0" { return nil }
        if let details = trailers["grpc-status-details-bin"], let status = decode(details) { return status }
        return GRPCStatus(Code(number: Int(text) ?? 2), unescape(trailers["grpc-message"] ?? ""))
    }

    /// Base64, with or without padding.
    private static func decode(_ text: String) -> GRPCStatus? {
        let padding = String(repeating: "=", count: (4 - text.utf8.count % 4) % 4)
        return Data(base64Encoded: text + padding).flatMap { try? GRPCStatus(ProtobufReader([UInt8]($0))) }
    }

    /// Only what is printable goes as it is, and no `%`.
    private static func escape(_ text: String) -> String {
        let digits = Array("0123456789ABCDEF".utf8)
        var bytes: [UInt8] = []
        for byte in text.utf8 {
            if (0x20...0x7E).contains(byte), byte != 0x25 {
                bytes.append(byte)
            } else {
                bytes += [0x25, digits[Int(byte >> 4)], digits[Int(byte & 15)]]
            }
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    private static func unescape(_ text: String) -> String {
        var (bytes, rest) = ([UInt8](), Array(text.utf8)[...])
        while let byte = rest.popFirst() {
            if byte == 0x25, rest.count >= 2,
                let code = UInt8(String(decoding: rest.prefix(2), as: UTF8.self), radix: 16)
            {
                bytes.append(code)
                rest = rest.dropFirst(2)
            } else {
                bytes.append(byte)
            }
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}
