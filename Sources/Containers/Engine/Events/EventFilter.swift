import DockerAPI
import Platform

/// Which events a client asked for, by Docker's filters.
///
/// Source: moby, daemon/events/filter.go.
struct EventFilter {
    /// Filters by the ID or name of an object; each takes a beginning of either.
    private static let objects = [
        "container", "volume", "network", "service", "node", "secret", "config", "daemon", "plugin",
    ]
    private static let names = Set(objects + ["type", "event", "image", "label", "scope"])
    /// Actions with something behind a colon: `health_status: healthy`, `exec_start: ls`.
    private static let detailed: Set<String> = ["health_status", "exec_create", "exec_start"]

    private let filters: QueryFilters

    init(_ filters: QueryFilters) throws(EngineError) {
        if let unknown = filters.names(besides: Self.names).first {
            throw EngineError(.invalid, "invalid filter '\(unknown.prefix(80))'")
        }
        self.filters = filters
    }

    func includes(_ event: EngineEvent) -> Bool {
        isAmong("type", event.type) && isAmong("scope", event.scope.rawValue) && hasAction(event) && isOfImage(event)
            && Self.objects.allSatisfy { isOf($0, event) } && filters.matchLabels(event.attributes)
    }

    private func isAmong(_ name: String, _ value: String) -> Bool { filters[name]?.contains(value) ?? true }

    private func hasAction(_ event: EngineEvent) -> Bool {
        guard let wanted = filters["event"] else { return true }
        guard !Self.detailed.isDisjoint(with: wanted) else { return wanted.contains(event.action) }
        return wanted.contains { event.action.hasPrefix($0) }
    }

    private func isOf(_ kind: String, _ event: EngineEvent) -> Bool {
        filters[kind]?.contains { event.id.hasPrefix($0) || event.attributes["name"]?.hasPrefix($0) == true } ?? true
    }

    /// An image's own events, and those of containers that were made from it.
    private func isOfImage(_ event: EngineEvent) -> Bool {
        guard let wanted = filters["image"] else { return true }
        let name = event.attributes[event.type == "image" ? "name" : "image"] ?? ""
        return wanted.contains { [event.id, name, Self.withoutTag(event.id), Self.withoutTag(name)].contains($0) }
    }

    static func withoutTag(_ reference: String) -> String {
        guard let colon = reference.lastIndex(byte: ":"), !reference[colon...].contains(byte: "/") else {
            return reference
        }
        return String(reference[..<colon])
    }
}
