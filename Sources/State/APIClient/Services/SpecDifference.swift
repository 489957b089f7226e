package import Model
import Platform

/// One setting in which two specifications of a service differ.
package struct SpecDifference: Equatable {
    /// As the Engine API names it: `ContainerSpec.Image`.
    package var path: String
    package var text: String
    /// Whether the tasks of the service are replaced for it.
    package var replacesTasks: Bool

    /// Arrays whose order means nothing.
    private static let sets: Set<String> = [
        "Aliases", "CapabilityAdd", "CapabilityDrop", "Configs", "Constraints", "Env", "Groups", "Mounts", "Networks",
        "Ports", "Secrets", "Ulimits",
    ]
    /// Members that managers fill in.
    private static let ignored: Set<String> = ["ConfigID", "ForceUpdate", "SecretID"]
    /// Members whose names users choose: an empty value says something there.
    private static let maps: Set<String> = ["Annotations", "Labels", "Options", "Sysctls"]
    /// Members that are numbers of nanoseconds.
    private static let durations: Set<String> = [
        "Delay", "Interval", "Monitor", "StartInterval", "StartPeriod", "StopGracePeriod", "Timeout", "Window",
    ]
    private static let longestValue = 60
    /// The characters before the first difference that an excerpt of a long value shows.
    private static let context = 20

    /// The settings in which the later specification differs; members that say nothing are as good as none.
    package static func list(_ earlier: ServiceSpec, _ later: ServiceSpec) throws -> [SpecDifference] {
        var result: [SpecDifference] = []
        var (earlier, later) = (earlier, later)
        // Managers fill it in. That of `HostConfig` is the user's.
        (earlier.taskTemplate.runtime, later.taskTemplate.runtime) = (nil, nil)
        compare(plain(try JSONValue(encoding: earlier)), plain(try JSONValue(encoding: later)), [], &result)
        return result
    }

    private static func compare(
        _ earlier: JSONValue?, _ later: JSONValue?, _ path: [String], _ result: inout [SpecDifference]
    ) {
        guard earlier != later else { return }
        if earlier?.isObject != false, later?.isObject != false {
            let names = Set(earlier?.members.keys.map { $0 } ?? []).union(later?.members.keys.map { $0 } ?? [])
            for name in names.sorted() { compare(earlier?[name], later?[name], path + [name], &result) }
            return
        }
        let name = path.last ?? ""
        let text: String
        if sets.contains(name) {
            let (old, new) = (Set(earlier?.array ?? []), Set(later?.array ?? []))
            guard old != new else { return }
            text = change(of: name, old, new)
        } else if path.contains("Options") {
            // Tokens of log servers are among them.
            text = "changed"
        } else {
            text = excerpts(shown(earlier, name), shown(later, name)).joined(separator: " -> ")
        }
        let isTask = path.first == "TaskTemplate"
        result.append(
            SpecDifference(
                path: path.dropFirst(isTask ? 1 : 0).joined(separator: "."), text: text,
                replacesTasks: isTask || path.first == "EndpointSpec"))
    }

    /// Without what has no meaning; nil if nothing is left.
    private static func plain(_ value: JSONValue) -> JSONValue? {
        switch value {
        case .null, .bool(false), .string(""): return nil
        case .array(let values):
            // An empty argument is one.
            let values = values.compactMap { $0 == .string("") ? $0 : plain($0) }
            return values.isEmpty ? nil : .array(values)
        case .object(let members):
            var kept: [String: JSONValue] = [:]
            for (name, value) in members where !ignored.contains(name) {
                if maps.contains(name), case .object(let own) = value {
                    kept[name] = own.isEmpty ? nil : value
                } else {
                    kept[name] = plain(value)
                }
            }
            return kept.isEmpty ? nil : .object(kept)
        default: return value
        }
    }

    private static func change(of name: String, _ earlier: Set<JSONValue>, _ later: Set<JSONValue>) -> String {
        let removed = earlier.subtracting(later).map { shown($0, name) }
        let added = later.subtracting(earlier).map { shown($0, name) }
        // Values of variables may be passwords.
        let changed = Set(removed).intersection(added)
        func listed(_ values: [String], beside others: [String]) -> [String] {
            values.filter { !changed.contains($0) }.sorted().map { value in
                let short = Terminal.truncated(value, to: longestValue)
                let twin = others.first { Terminal.truncated($0, to: longestValue) == short }
                return twin.map { excerpts(value, $0)[0] } ?? short
            }
        }
        var words = changed.sorted().map { "\(Terminal.truncated($0, to: longestValue)) changed" }
        words += listed(added, beside: removed).map { "+ \($0)" }
        words += listed(removed, beside: added).map { "- \($0)" }
        return words.joined(separator: ", ")
    }

    private static func shown(_ value: JSONValue?, _ name: String) -> String {
        guard let value else { return "none" }
        if durations.contains(name), case .integer(let nanoseconds) = value { return DurationText.exact(nanoseconds) }
        let text: String
        switch name {
        case "Env": text = String((value.text ?? "").cut(byte: "=").before)
        case "Networks": text = value["Target"]?.text ?? ""
        case "Secrets", "Configs": text = value["SecretName"]?.text ?? value["ConfigName"]?.text ?? ""
        case "Mounts":
            let unnamed = value["Type"]?.text == "tmpfs" ? "tmpfs" : "new volume"
            text =
                "\(value["ImageOptions"]?["Subpath"]?.text ?? value["Source"]?.text ?? unnamed) on \(value["Target"]?.text ?? "")"
        case "Ports":
            let published = value["PublishedPort"].map { "\($0.plain)->" } ?? ""
            text = "\(published)\(value["TargetPort"]?.plain ?? "")/\(value["Protocol"]?.text ?? "tcp")"
        default: text = value.plain
        }
        return Terminal.harmless(text)
    }

    /// Shortens two values so that their first difference stays visible.
    private static func excerpts(_ earlier: String, _ later: String) -> [String] {
        let common = zip(earlier, later).prefix { $0 == $1 }.count
        let isLong = [earlier, later].contains { Terminal.truncated($0, to: longestValue) != $0 }
        let skipped = isLong && common > context + 1 ? common - context : 0
        return [earlier, later].map {
            Terminal.truncated((skipped > 0 ? "…" : "") + $0.dropFirst(skipped), to: longestValue)
        }
    }
}

extension JSONValue {
    fileprivate var isObject: Bool { if case .object = self { true } else { false } }

    fileprivate var members: [String: JSONValue] { if case .object(let members) = self { members } else { [:] } }
}
