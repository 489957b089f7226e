/// A JSON text and where each of its values begins and ends. Nothing is copied until somebody asks for a value.
final class JSONSource {
    /// A value, or the name of a member, which its value follows.
    struct Token {
        enum Kind {
            case object
            case array
            case string
            /// With escapes.
            case escaped
            case number
            case word
        }

        var kind: Kind
        /// Of a string's text without its quotes.
        var start: Int32
        var end: Int32
        /// The token behind this one and all that is in it.
        var next: Int32
        /// The object or array that a value is in, and its number there. Decoders that try several types ask for many paths.
        var parent: Int32 = 0
        var number: Int32 = 0
    }

    let bytes: [UInt8]
    let tokens: [Token]
    /// Whether the rules of `JSON.decodeLeniently` apply.
    let isLenient: Bool
    /// Set if the rules of `RequestDocument` apply.
    let reads: JSONReads?

    /// - Throws: `DecodingError` on what is not one JSON value.
    init(_ bytes: [UInt8], isLenient: Bool = false, reads: JSONReads? = nil) throws {
        self.bytes = bytes
        self.isLenient = isLenient
        self.reads = reads
        var scanner = JSONScanner(allowsLastComma: !isLenient)
        do throws(JSONScanner.Failure) {
            tokens = try scanner.scan(bytes)
        } catch {
            let line = bytes.prefix(error.position).count { $0 == UInt8(ascii: "\n") } + 1
            let reason =
                SavedText.isUTF16(bytes)
                ? SavedText.Mistake.utf16.description
                : "\(error.reason) \(line > 1 ? "in line \(line)" : "at byte \(error.position)")"
            throw DecodingError.dataCorrupted(.init(codingPath: [], debugDescription: reason))
        }
    }

    /// The text of a string, or nil where it is not UTF-8 or has an escape for half a character.
    func text(of token: Token) -> String? {
        let range = Int(token.start)..<Int(token.end)
        guard token.kind == .string else { return JSONEscapes.text(bytes[range]) }
        // The scanner has refused what is not UTF-8.
        return bytes[range].withUnsafeBufferPointer { String(decoding: $0, as: UTF8.self) }
    }

    /// The value of the first member of that name in an object.
    func member(_ name: String, of object: Int) -> Int? {
        var name = name
        return name.withUTF8 { name in
            var index = object + 1
            let end = Int(tokens[object].next)
            while index < end {
                let (start, kind) = (Int(tokens[index].start), tokens[index].kind)
                if kind == .escaped {
                    if text(of: tokens[index])?.utf8.elementsEqual(name) == true { return index + 1 }
                } else if Int(tokens[index].end) - start == name.count {
                    var same = 0
                    while same < name.count, bytes[start + same] == name[same] { same += 1 }
                    if same == name.count { return index + 1 }
                }
                index = Int(tokens[index + 1].next)
            }
            return nil
        }
    }

    /// The first member of each name in an object.
    func members(of object: Int) -> [String: Int] {
        var places: [String: Int] = [:]
        var index = object + 1
        while index < Int(tokens[object].next) {
            if let name = text(of: tokens[index]), places[name] == nil { places[name] = index + 1 }
            index = Int(tokens[index + 1].next)
        }
        return places
    }

    /// The last member of each folded name in an object. A `null` does not replace an earlier value.
    func foldedMembers(of object: Int) -> [String: Int] {
        var places: [String: Int] = [:]
        var index = object + 1
        while index < Int(tokens[object].next) {
            if let name = text(of: tokens[index]).map(Self.folded), places[name] == nil || !isNull(tokens[index + 1]) {
                places[name] = index + 1
            }
            index = Int(tokens[index + 1].next)
        }
        return places
    }

    /// One spelling for all letter cases of a name. Some letters have two lower-case forms, such as `s` and `ſ`.
    static func folded(_ name: String) -> String { name.uppercased().lowercased() }

    func isNull(_ token: Token) -> Bool { token.kind == .word && bytes[Int(token.start)] == UInt8(ascii: "n") }

    /// The names and numbers that lead to a token, for errors.
    func path(to index: Int) -> [any CodingKey] {
        var path: [any CodingKey] = []
        var place = index
        while place > 0 {
            let token = tokens[place]
            let isMember = tokens[Int(token.parent)].kind == .object
            let key = isMember ? JSONKey(text(of: tokens[place - 1]) ?? "") : JSONKey(Int(token.number))
            path.append(reads?.keys[place] ?? key)
            place = Int(token.parent)
        }
        return path.reversed()
    }
}

/// A step of a path to a value.
struct JSONKey: CodingKey {
    let stringValue: String
    let intValue: Int?

    init(_ name: String) { (stringValue, intValue) = (name, nil) }
    init(_ number: Int) { (stringValue, intValue) = ("\(number)", number) }
    init?(stringValue: String) { self.init(stringValue) }
    init?(intValue: Int) { self.init(intValue) }
}
