/// A program or kernel feature that a host may lack. Unknown names are kept and ignored.
public struct HostAbility: RawRepresentable, Codable, Sendable, Hashable {
    public let rawValue: String

    public init(rawValue: String) { self.rawValue = rawValue }

    public static let btrfs = HostAbility(rawValue: "btrfs")
    public static let haproxy = HostAbility(rawValue: "haproxy")
    public static let rsync = HostAbility(rawValue: "rsync")
    public static let restic = HostAbility(rawValue: "restic")
    public static let ipv6 = HostAbility(rawValue: "ipv6")
    /// The kernel filters traffic on bridges, which network policies need.
    public static let bridgeFiltering = HostAbility(rawValue: "bridge-filtering")
    /// The node reports its images, serves them to other nodes, and builds for the leader. `share-images = off` turns it off.
    public static let imageSharing: HostAbility = HostAbility(rawValue: "image-sharing")
}

extension Node {
    /// Whether its host has the ability. False until the node has registered.
    public func has(_ ability: HostAbility) -> Bool { abilities?.contains(ability) ?? false }

    /// False for a node that has joined, but has not reported its abilities and volumes yet.
    public var hasRegistered: Bool { abilities != nil }
}
