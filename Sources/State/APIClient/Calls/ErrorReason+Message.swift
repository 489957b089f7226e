package import DockerAPI
import Platform

extension ErrorReason {
    /// Phrases that identify errors without a reason: those of Docker during an import, and of the discovery API.
    private static let words: KeyValuePairs<String, ErrorReason> = [
        "not a swarm manager": .notAManager, "this node is not a manager": .notAManager,
        "not part of a swarm": .notAMember, "already part of a swarm": .alreadyAMember,
        "needs to be unlocked": .locked, "Swarm is encrypted and locked": .lockedMemberLeaves,
        "invalid key provided": .wrongUnlockKey, "does not have a leader": .noLeader,
        "No cluster leader: too few": .noLeader, "update out of sequence": .outOfSequence,
        "participating as a manager": .managerLeaves, "member of the raft cluster": .stillAManager,
        "is not down and can't be removed": .stillRunning, "attempting to demote the last manager": .lastManager,
        "loss of quorum": .quorumLoss,
    ]

    package init?(status: Int, message: String) {
        if let known = Self.words.first(where: { message.contains($0.key) }) {
            self = known.value
        } else if status == 404, message.hasSuffix(" not found") {
            self.init(missing: String(message.cut(byte: " ").before))
        } else {
            return nil
        }
    }
}
