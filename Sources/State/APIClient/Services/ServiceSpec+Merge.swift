package import Model
import Platform

extension ServiceSpec {
    /// The members that identify an entry, for the arrays whose entries are merged one by one. Without members, the text up to `=` does.
    private static let entryKeys: [String: [[String]]] = [
        "Env": [], "CapabilityAdd": [], "CapabilityDrop": [], "Groups": [], "Hosts": [], "Mounts": [["Target"]],
        "Networks": [["Target"]],
        "Ports": [["TargetPort"], ["Protocol"], ["PublishedPort"]], "Ulimits": [["Name"]],
        "Secrets": [["File", "Name"], ["File", "Env"]], "Configs": [["File", "Name"], ["File", "Env"]],
    ]

    /// This spec with the changes that lead from `base` to `new`. Where it has changed the same setting, `new` wins.
    package func applying(changesFrom base: ServiceSpec, to new: ServiceSpec) throws -> ServiceSpec {
        let values = try [self, base, new].map { try JSONValue(encoding: $0) }
        return try JSON.decode(
            ServiceSpec.self, from: JSON.encode(Self.merge(values[0], values[1], values[2], named: "")))
    }

    private static func merge(_ own: JSONValue?, _ base: JSONValue?, _ new: JSONValue?, named name: String)
        -> JSONValue?
    {
        if new == base { return own }
        if own == base { return new }
        if let all = parts([own, base, new], { if case .object(let members) = $0 { members } else { nil } }) {
            var result: [String: JSONValue] = [:]
            for key in Set(all.flatMap(\.keys)) {
                result[key] = merge(all[0][key], all[1][key], all[2][key], named: key)
            }
            return result.isEmpty && new == nil ? nil : .object(result)
        }
        guard let members = entryKeys[name] else { return new }
        let key = { (entry: JSONValue) in
            members.isEmpty
                ? String(entry.plain.cut(byte: "=").before)
                : members.map { $0.reduce(entry as JSONValue?) { $0?[$1] }?.plain ?? "" }.joined(separator: "\n")
        }
        let lists = [own, base, new].map { $0?.array ?? [] }
        let entries = lists.map { Dictionary(grouping: $0, by: key) }
        var seen: Set<String> = []
        // In the order of the files, so that their next deployment finds no difference.
        let result = (lists[2] + lists[0]).map(key).filter { seen.insert($0).inserted }.flatMap {
            entries[entries[2][$0] == entries[1][$0] ? 0 : 2][$0] ?? []
        }
        return result.isEmpty ? nil : .array(result)
    }

    /// The members of values that are all objects or absent; nil otherwise.
    private static func parts(_ values: [JSONValue?], _ members: (JSONValue) -> [String: JSONValue]?) -> [[String:
        JSONValue]]?
    {
        let all = values.compactMap { $0 == nil ? [:] : $0.flatMap(members) }
        return all.count == values.count ? all : nil
    }
}
