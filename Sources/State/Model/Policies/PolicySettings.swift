public import Platform

/// The cluster's own network policy.
public struct PolicySettings: Codable, Sendable, Equatable {
    /// The connections of services that are denied unless a rule allows them. `record` denies none, and records all of them.
    public enum Denial: String, Codable, Sendable, CaseIterable {
        case incoming, outgoing, all, record
        case nothing = "none"
    }

    public var denial = Denial.nothing
    /// The addresses that no container may reach, whatever its rules say.
    public var blocked: [AddressRange] = []

    public init() {}

    enum CodingKeys: String, CodingKey {
        case denial = "Deny"
        case blocked = "Blocked"
    }
}

extension ServiceSpec {
    /// Whether a label of a network policy begins so.
    public static func isPolicyLabel(_ key: String) -> Bool {
        ["allow", "deny"].contains { key.hasPrefix(bytes: Label.namespace + $0) }
    }

    public var hasPolicyLabels: Bool { labels?.keys.contains(where: Self.isPolicyLabel) ?? false }
}
