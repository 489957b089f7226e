public import Platform

/// The history of a service that is scaled automatically.
public struct ScalingStatus: Codable, Sendable, Equatable {
    /// Decisions that are remembered.
    private static let limit = 10

    /// The latest first.
    public var decisions: [ScalingDecision]
    /// Since when a number that a user has set holds against the schedule; nil if none does.
    public var heldSince: Timestamp?
    /// The present finding of the managers. Only in answers.
    public var now: String?

    public init(decisions: [ScalingDecision] = []) { self.decisions = decisions }

    /// Adds the latest decision.
    public mutating func note(_ decision: ScalingDecision) {
        decisions = Array(([decision] + decisions).prefix(Self.limit))
    }

    enum CodingKeys: String, CodingKey {
        case decisions = "Decisions"
        case heldSince = "HeldSince"
        case now = "Now"
    }
}

/// One change of the number of replicas, and why.
public struct ScalingDecision: Codable, Sendable, Equatable {
    public var at: Timestamp
    public var from: UInt64
    public var to: UInt64
    /// With the figures: `CPU at 93% of the reservation, wanted are 70%`.
    public var reason: String

    public init(at: Timestamp, from: UInt64, to: UInt64, reason: String) {
        self.at = at
        self.from = from
        self.to = to
        self.reason = reason
    }

    enum CodingKeys: String, CodingKey {
        case at = "At"
        case from = "From"
        case to = "To"
        case reason = "Reason"
    }
}
