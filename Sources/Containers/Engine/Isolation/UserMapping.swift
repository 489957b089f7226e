import Platform

/// The host's users that stand for those of a container in a user namespace.
///
/// No file on disk has these IDs, so a range belongs to its owner only while that has a container on this node.
struct UserMapping: Codable, Sendable, Equatable {
    /// Neither useradd nor systemd gives out the IDs from here to 2^31.
    private static let firstID: UInt32 = 0x7000_0000
    private static let rangeCount: UInt32 = 4_094

    /// The steps of all builds. Their mounts are prepared before their container exists.
    static let ofBuilds = UserMapping(owner: "builds", range: UserRange(root: firstID))

    /// A stack, a service without a stack, or a single container.
    let owner: String
    let range: UserRange

    /// The owner's range, or else the first free one.
    static func find(for owner: String, among used: [UserMapping]) throws(EngineError) -> UserMapping {
        if let own = used.first(where: { $0.owner.hasSameBytes(as: owner) }) { return own }
        let taken = Set(used.map(\.range))
        let ranges = (1..<rangeCount).lazy.map { UserRange(root: firstID + $0 * UserRange.count) }
        guard let free = ranges.first(where: { !taken.contains($0) }) else {
            throw EngineError(.conflict, "all \(rangeCount) ranges of user IDs are in use. Remove stopped containers")
        }
        return UserMapping(owner: owner, range: free)
    }
}
