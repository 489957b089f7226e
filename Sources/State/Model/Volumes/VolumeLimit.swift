/// Limits the mounts that a team has written to that team's volumes. The node that mounts a volume enforces it.
public struct VolumeLimit: Codable, Sendable, Equatable {
    public var team: Team
    /// The sources of the team's named mounts, before placeholders are filled in; sorted. Other named mounts are an administrator's.
    public var sources: [String]

    public init(team: Team, sources: [String]) {
        self.team = team
        self.sources = sources
    }

    /// Whether the limit applies to a mount. It applies to all anonymous volumes. Only an administrator can give a mount a driver other
    /// than `martlet`.
    public func covers(_ mount: Mount) -> Bool {
        (mount.type ?? .volume) == .volume && mount.mounting == nil && mount.volumeName.map(sources.contains) ?? true
    }

    enum CodingKeys: String, CodingKey {
        case team = "Team"
        case sources = "Sources"
    }
}
