import Platform

/// The labels to which a token is limited, with the values that a service gives them: `team=red`.
public struct Team: Codable, Sendable, Equatable, CustomStringConvertible {
    public var labels: [String: String]

    public init(labels: [String: String]) { self.labels = labels }

    /// Whether an object has all of the team's labels. A team without labels owns nothing.
    public func owns(_ objectLabels: [String: String]?) -> Bool {
        !labels.isEmpty && labels.allSatisfy { objectLabels?[bytes: $0.key]?.hasSameBytes(as: $0.value) == true }
    }

    /// Whether a volume has the team's labels and is a plain folder of its node.
    public func mayMount(_ volume: NodeVolume) -> Bool { volume.mounting == nil && owns(volume.labels) }

    public var description: String { labels.map { "\($0.key)=\($0.value)" }.sorted().joined(separator: " and ") }

    enum CodingKeys: String, CodingKey { case labels = "Labels" }
}

extension Service {
    /// Whether its team could change the other service too.
    public func controls(_ other: Service) -> Bool { team?.owns(other.spec.labels) ?? true }
}

extension AccessPolicy {
    /// The team for which the policy allows changing an object with these labels; nil if it allows changing all objects of the kind.
    public func team(writing kind: Kind, with labels: [String: String]?) -> Team? {
        guard !allows(.write, kind) else { return nil }
        let matching = rules.filter { AccessPolicy(rules: [$0]).allows(.write, kind, labels: labels ?? [:]) }
        let keys = Set(matching.flatMap { $0.labels ?? [] }.map { String($0.cut(byte: "=").before) })
        return Team(labels: (labels ?? [:]).filter { keys.contains($0.key) })
    }
}
