import Platform

/// The names in a client's JSON, before they become keys of dictionaries.
enum MemberNames {
    /// Looks for an object with two names that would become one.
    ///
    /// - Parameter bytes: well-formed JSON.
    static func lookalike(in bytes: [UInt8]) -> LookalikeName? {
        // All others are equal only where their bytes are.
        guard bytes.contains(where: { $0 >= 0x80 || $0 == UInt8(ascii: "\\") }) else { return nil }
        var objects: [[String: Bool]] = []
        var place = 0
        while place < bytes.count {
            switch bytes[place] {
            case UInt8(ascii: "{"): objects.append([:])
            case UInt8(ascii: "}"): _ = objects.popLast()
            case UInt8(ascii: "\""):
                let start = place
                place += 1
                while place < bytes.count, bytes[place] != UInt8(ascii: "\"") {
                    place += bytes[place] == UInt8(ascii: "\\") ? 2 : 1
                }
                guard let name = name(bytes, start, place), let object = objects.indices.last else { break }
                if objects[object][name] != nil, objects[object][bytes: name] == nil { return LookalikeName(name) }
                objects[object][name] = true
            default: break
            }
            place += 1
        }
        return nil
    }

    /// The text between two quotes where it is a member's name and not all of it is ASCII.
    private static func name(_ bytes: [UInt8], _ start: Int, _ end: Int) -> String? {
        guard end < bytes.count, bytes[(end + 1)...].first(where: { $0 > 0x20 }) == UInt8(ascii: ":") else {
            return nil
        }
        let text = bytes[start...end]
        guard text.contains(where: { $0 >= 0x80 || $0 == UInt8(ascii: "\\") }) else { return nil }
        return try? JSON.decode(String.self, from: Array(text))
    }
}
