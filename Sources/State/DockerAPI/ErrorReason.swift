/// The reason of an error of the Engine API, for programs. The JSON of an answer has it as `reason`, beside `message`
/// with Docker's words. Docker's clients ignore it.
public enum ErrorReason: String, Sendable, CaseIterable {
    case notAMember = "not-a-member"
    case notAManager = "not-a-manager"
    case alreadyAMember = "already-a-member"
    /// The node's keys are encrypted.
    case locked
    /// The same, and it is to leave its cluster.
    case lockedMemberLeaves = "locked-member-leaves"
    case wrongUnlockKey = "wrong-unlock-key"
    case noLeader = "no-leader"
    /// The object was changed since it was read.
    case outOfSequence = "out-of-sequence"

    case managerLeaves = "manager-leaves"
    /// A node cannot be removed while it is a manager.
    case stillAManager = "still-a-manager"
    case stillRunning = "still-running"
    case lastManager = "last-manager"
    case quorumLoss = "quorum-loss"

    /// A container's program does not exist, or cannot be executed.
    case programNotFound = "program-not-found"
    case programNotExecutable = "program-not-executable"

    /// The password is right, and the user has a second factor.
    case codeRequired = "code-required"
    /// The caller's token or session does not exist, or has expired.
    case unknownToken = "unknown-token"

    /// The target of backups lacks data, or has data that does not match its checksum.
    case damagedBackup = "damaged-backup"

    case noSuchService = "no-such-service"
    case noSuchNode = "no-such-node"
    case noSuchNetwork = "no-such-network"
    case noSuchTask = "no-such-task"
    case noSuchSecret = "no-such-secret"
    case noSuchConfig = "no-such-config"
    case noSuchToken = "no-such-token"

    /// - Parameter kind: what is missing, in one word.
    public init?(missing kind: String) { self.init(rawValue: "no-such-\(kind)") }

    /// The kind of object that is missing, in one word; nil for other errors.
    public var missing: String? {
        let prefix = "no-such-"
        return rawValue.hasPrefix(prefix) ? String(rawValue.dropFirst(prefix.count)) : nil
    }
}
