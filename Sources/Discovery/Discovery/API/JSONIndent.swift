import HTTP

/// JSON for people, as Consul writes it for `?pretty`: four spaces for each level, and a line feed at the end.
enum JSONIndent {
    /// The answer with its JSON indented; a stream and other content as they are.
    nonisolated(nonsending) static func indented(_ response: HTTPResponse) async throws -> HTTPResponse {
        guard let length = response.body.length, length > 0,
            response.headers["Content-Type"]?.hasPrefix("application/json") == true
        else { return response }
        var response = response
        response.body = HTTPBody(indented(try await response.body.collect(upTo: length)))
        return response
    }

    /// Spaces that are there already make no difference.
    static func indented(_ json: [UInt8]) -> [UInt8] {
        var text = Writer()
        for byte in json { text.append(byte) }
        return text.bytes + [UInt8(ascii: "\n")]
    }

    private struct Writer {
        private(set) var bytes: [UInt8] = []
        private var depth = 0
        private var isInString = false
        private var isEscaped = false
        /// Behind an opening bracket: what comes next decides whether there is a line.
        private var isOpen = false

        mutating func append(_ byte: UInt8) {
            if isInString {
                bytes.append(byte)
                if isEscaped {
                    isEscaped = false
                } else if byte == UInt8(ascii: "\\") {
                    isEscaped = true
                } else {
                    isInString = byte != UInt8(ascii: "\"")
                }
                return
            }
            switch byte {
            case 0x20, 0x09, 0x0a, 0x0d: break
            case UInt8(ascii: "}"), UInt8(ascii: "]"):
                depth = max(0, depth - 1)
                if !isOpen { breakLine() }
                isOpen = false
                bytes.append(byte)
            default:
                if isOpen { breakLine() }
                isOpen = false
                bytes.append(byte)
                switch byte {
                case UInt8(ascii: "{"), UInt8(ascii: "["): (depth, isOpen) = (depth + 1, true)
                case UInt8(ascii: ","): breakLine()
                case UInt8(ascii: ":"): bytes.append(0x20)
                case UInt8(ascii: "\""): isInString = true
                default: break
                }
            }
        }

        private mutating func breakLine() {
            bytes.append(UInt8(ascii: "\n"))
            bytes += repeatElement(0x20, count: 4 * depth)
        }
    }
}
