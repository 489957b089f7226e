/// The dispatch level and the feature mask that release 0.6.0 reads from `Registration`, `Session` and `Node`.
///
/// Its daemons and its `clusterctl` switch off every feature that is not announced. It announces `HostAbility.imageSharing` only in the mask.
enum LastReleaseAnnouncement {
    static let level: Int = 3
    /// The `ProtocolVersion` of a leader that announces `level` and no version.
    static let protocolVersion: Int = 16
    /// The mask of a leader.
    static let leaderFeatures: UInt32 = features(of: [.imageSharing, .ipv6, .bridgeFiltering])

    /// The bits that do not depend on the host.
    private static let fixedBits: UInt32 = 0xF6DF_EF5F
    private static let hostBits: [HostAbility: UInt32] = [
        .imageSharing: 1 << 5, .bridgeFiltering: 1 << 12, .ipv6: 1 << 21, .haproxy: 1 << 24, .btrfs: 1 << 27,
    ]

    /// The mask of a node whose host has these abilities.
    static func features(of abilities: [HostAbility]) -> UInt32 {
        abilities.reduce(fixedBits) { $0 | hostBits[$1, default: 0] }
    }

    /// The listed abilities, followed by those that are only in the mask.
    static func abilities(_ listed: [HostAbility], and mask: UInt32) -> [HostAbility] {
        listed
            + hostBits.filter { mask & $0.value != 0 && !listed.contains($0.key) }.sorted { $0.value < $1.value }.map(
                \.key)
    }
}

extension Node {
    /// Records the abilities that the node has registered with.
    public mutating func note(abilities: [HostAbility]) {
        self.abilities = abilities
        features = LastReleaseAnnouncement.features(of: abilities)
        dispatchLevel = LastReleaseAnnouncement.level
    }
}
