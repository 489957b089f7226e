import Platform

/// A line of JSON, as far as a search by fields needs it.
enum LineMembers: Decodable {
    case object([String: LineMembers])
    case list([LineMembers])
    case text(String)
    case integer(Int64)
    case number(Double)

    init(from decoder: any Decoder) throws {
        let value = try decoder.singleValueContainer()
        if value.decodeNil() {
            self = .text("null")
        } else if let text = try? value.decode(String.self) {
            self = .text(text)
        } else if let integer = try? value.decode(Int64.self) {
            // A `Double` would take long IDs for their neighbours.
            self = .integer(integer)
        } else if let number = try? value.decode(Double.self) {
            self = .number(number)
        } else if let flag = try? value.decode(Bool.self) {
            self = .text("\(flag)")
        } else if let list = try? value.decode([LineMembers].self) {
            self = .list(list)
        } else {
            self = .object(try value.decode([String: LineMembers].self))
        }
    }

    /// Whether the member at a path has the value, or is a list with it. A dot in the path is part of a name, or leads into an object.
    func has(_ value: String, at path: String?) -> Bool {
        switch self {
        case .text(let text): path == nil && text.hasSameBytes(as: value)
        case .integer(let integer):
            path == nil && (Int64(value).map { $0 == integer } ?? (Double(value) == Double(integer)))
        case .number(let number): path == nil && Double(value) == number
        case .list(let list): list.contains { $0.has(value, at: path) }
        case .object(let members):
            members.contains { name, member in
                if path == name { return member.has(value, at: nil) }
                return path?.after(bytes: name + ".").map { member.has(value, at: String($0)) } ?? false
            }
        }
    }
}
