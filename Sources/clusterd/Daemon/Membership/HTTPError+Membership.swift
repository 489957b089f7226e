import DockerAPI
import HTTP

/// Refusals of calls that do not fit this node's part in a cluster, in Docker's words.
extension HTTPError {
    static let notAMember = HTTPError(
        .serviceUnavailable, "This node is not part of a swarm", reason: ErrorReason.notAMember)

    static let alreadyMember = HTTPError(
        .serviceUnavailable,
        "This node is already part of a swarm. Use \"docker swarm leave\" to leave this swarm and join another one.",
        reason: ErrorReason.alreadyAMember)

    static let locked = HTTPError(
        .serviceUnavailable,
        "Swarm is encrypted and needs to be unlocked before it can be used. Please use \"docker swarm unlock\" to "
            + "unlock it.", reason: ErrorReason.locked)

    static let lockedMemberLeaves = HTTPError(
        .serviceUnavailable,
        "Swarm is encrypted and locked. Please unlock it first or use `--force` to ignore this message.",
        reason: ErrorReason.lockedMemberLeaves)
}
