/// One value of a client's JSON, and whether somebody has read it.
final class JSONNode: Decodable {
    enum Content {
        case null
        case truth(Bool)
        case whole(Int64)
        case natural(UInt64)
        case real(Double)
        case text(String)
        case list([JSONNode])
        case members([String: JSONNode])
    }

    /// Nobody's request is deeper.
    private static let depthLimit = 32

    let content: Content
    var isRead = false
    /// Members by their names in lower case. Of two spellings, the first in the order of bytes counts.
    private lazy var folded: [String: JSONNode] = {
        guard case .members(let members) = content else { return [:] }
        return Dictionary(
            members.sorted { $0.key < $1.key }.map { ($0.key.lowercased(), $0.value) },
            uniquingKeysWith: { first, _ in first })
    }()

    init(from decoder: any Decoder) throws {
        guard decoder.codingPath.count <= Self.depthLimit else {
            throw DecodingError.dataCorrupted(
                .init(codingPath: [], debugDescription: "nested more than \(Self.depthLimit) deep"))
        }
        let container = try decoder.singleValueContainer()
        content =
            if container.decodeNil() {
                .null
            } else if let text = try? container.decode(String.self) {
                .text(text)
            } else if let truth = try? container.decode(Bool.self) {
                .truth(truth)
            } else if let number = try? container.decode(Int64.self) {
                .whole(number)
            } else if let number = try? container.decode(UInt64.self) {
                .natural(number)
            } else if let number = try? container.decode(Double.self) {
                .real(number)
            } else if (try? decoder.unkeyedContainer()) != nil {
                .list(try container.decode([JSONNode].self))
            } else {
                .members(try container.decode([String: JSONNode].self))
            }
    }

    /// The member of that name, or else one that differs only in the case of its letters.
    func member(_ name: String) -> JSONNode? {
        guard case .members(let members) = content else { return nil }
        return members[name] ?? folded[name.lowercased()]
    }

    /// Whether it says no more than its absence would.
    var isEmpty: Bool {
        switch content {
        case .null, .truth(false), .whole(0), .text(""), .text("default"): true
        case .truth, .whole, .natural, .text: false
        case .real(let number): number == 0
        case .list(let values): values.allSatisfy(\.isEmpty)
        case .members(let members): members.values.allSatisfy(\.isEmpty)
        }
    }

    /// The path of the first value by name that says something and that nobody has read.
    func firstUnread(at path: String = "") -> String? {
        guard !isEmpty else { return nil }
        switch content {
        case .members(let members):
            // Another spelling of a member that was read says nothing.
            let known = Set(members.filter { $0.value.isRead }.map { $0.key.lowercased() })
            for (name, value) in members.sorted(by: { $0.key < $1.key })
            where value.isRead || !known.contains(name.lowercased()) {
                if let unread = value.firstUnread(at: path.isEmpty ? name : "\(path).\(name)") { return unread }
            }
        case .list(let values):
            for (index, value) in values.enumerated() {
                if let unread = value.firstUnread(at: "\(path)[\(index)]") { return unread }
            }
        default: return isRead ? nil : path
        }
        return nil
    }
}
