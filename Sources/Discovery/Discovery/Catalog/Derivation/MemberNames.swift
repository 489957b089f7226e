import Model
import Platform

/// Names of the cluster's nodes in the catalog, each unique: their hostnames. Hostnames may be given twice. A machine
/// that was installed again gets the name once the old one is down. Of two that live, the older has it, and the other
/// one's name ends with the beginning of its ID.
struct MemberNames: Sendable {
    private struct Member {
        let hostname: CatalogName
        let spelled: String
        /// Down ones come last, then the oldest first.
        let isDown: Bool
        let createdAt: Timestamp
    }

    /// Characters of a node's ID that tell it from others.
    private static let idLength = 8

    private var members: [String: Member] = [:]
    private var groups: [CatalogName: Set<String>] = [:]
    /// By node ID; those that are down and have lost their name are missing.
    private var names: [String: String] = [:]
    private var holders: [CatalogName: String] = [:]

    /// The name of a node that lives beside an older one of its hostname.
    static func longName(_ hostname: String, of id: String) -> String { "\(hostname)-\(id.prefix(idLength))" }

    /// The node's name; nil if it has none.
    func name(of id: String) -> String? { names[id] }

    /// The ID of the node that has the name.
    func holder(of name: CatalogName) -> String? { holders[name] }

    /// Takes in what became of a node; nil if it is gone.
    ///
    /// - Returns: all names that may be others' than before, and the node's own.
    mutating func update(_ id: String, _ node: Node?) -> Set<CatalogName> {
        let former = members[id]
        members[id] = node.map { node in
            Member(
                hostname: CatalogName(node.discoveryName), spelled: node.discoveryName,
                isDown: node.status.state == .down, createdAt: node.createdAt)
        }
        if let former { groups[former.hostname]?.remove(id) }
        if let hostname = members[id]?.hostname { groups[hostname, default: []].insert(id) }
        var concerned: Set<CatalogName> = []
        if former != nil, members[id] == nil { assign(nil, to: id, &concerned) }
        for hostname in Set([former?.hostname, members[id]?.hostname].compactMap(\.self)) {
            arrange(hostname, &concerned)
        }
        if let name = names[id] { concerned.insert(CatalogName(name)) }
        return concerned
    }

    private mutating func arrange(_ hostname: CatalogName, _ concerned: inout Set<CatalogName>) {
        let group = (groups[hostname] ?? []).compactMap { id in members[id].map { (id: id, member: $0) } }
            .sorted { left, right in
                if left.member.isDown != right.member.isDown { return right.member.isDown }
                return (left.member.createdAt, left.id) < (right.member.createdAt, right.id)
            }
        if group.isEmpty { groups[hostname] = nil }
        // Names are let go of before others take them.
        let names = group.enumerated().map { place, entry -> String? in
            if place == 0 { return entry.member.spelled }
            return entry.member.isDown ? nil : Self.longName(entry.member.spelled, of: entry.id)
        }
        for (entry, name) in zip(group, names) where self.names[entry.id] != name {
            assign(nil, to: entry.id, &concerned)
        }
        for (entry, name) in zip(group, names) { assign(name, to: entry.id, &concerned) }
    }

    private mutating func assign(_ name: String?, to id: String, _ concerned: inout Set<CatalogName>) {
        let former = names[id]
        guard former != name else { return }
        names[id] = name
        if let former = former.map({ CatalogName($0) }) {
            concerned.insert(former)
            if holders[former] == id { holders[former] = nil }
        }
        if let name = name.map({ CatalogName($0) }) {
            concerned.insert(name)
            holders[name] = id
        }
    }
}
