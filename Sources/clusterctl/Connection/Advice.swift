import APIClient
import Channels
import DockerAPI
import HTTP
import Model
import Platform

/// Adds the next step to errors of the daemon.
enum Advice {
    static func failure(for error: EngineError, session: Session) async -> Failure {
        let message = error.plainMessage
        switch error.reason {
        case .notAManager, .notAMember: return await notAManager(session)
        case .alreadyAMember:
            return Failure(
                "this node is already in a cluster",
                hint: "Run 'clusterctl status' to see its state, or 'clusterctl leave' to leave it.")
        case .locked:
            return Failure(
                "this manager is locked",
                hint:
                    "Run 'clusterctl unlock' and enter the unlock key, which 'clusterctl manager unlock-key' prints on another "
                    + "manager.\nRunning containers are not affected.")
        case .lockedMemberLeaves:
            return Failure(
                "this manager is locked",
                hint:
                    "Run 'clusterctl unlock' first, or 'clusterctl leave --force' to leave without the state of the cluster."
            )
        case .noLeader:
            return Failure(
                "the cluster has no leader because a majority of its managers is not connected",
                hint: "Check that clusterd is running on more than half of the managers, and read its log there.\n"
                    + "A manager whose disk hangs counts as not connected.\n"
                    + "Running containers are not affected, but nothing can be changed.")
        case .unknownToken where session.endpoint.isWeb && session.environment["CLUSTER_TOKEN"]?.isEmpty != false:
            return Failure("your session has ended", hint: "Run 'clusterctl user login \(session.endpoint)'.")
        case .managerLeaves:
            return Failure(
                "this node is a manager, and leaving reduces the number of managers that can fail",
                hint: "Run 'clusterctl node demote self' first, or leave with 'clusterctl leave --force'.\n"
                    + "If it is the last manager, the state of the cluster is deleted.")
        case .stillAManager:
            return Failure(
                "this node is a manager and cannot be removed",
                hint: "Run 'clusterctl node demote NODE' first. If the node is lost for good, run "
                    + "'clusterctl node rm --force NODE'.")
        case .lastManager:
            return Failure(
                "the last manager cannot be demoted",
                hint: "Run 'clusterctl node promote NODE' to add another manager first.")
        case .quorumLoss:
            return Failure(
                message,
                hint: "Start the managers that are down, or remove lost ones with 'clusterctl node rm --force NODE'.")
        case .outOfSequence:
            return Failure(
                message,
                hint:
                    "It was changed by someone else in the meantime. Check its current state and run the command again."
            )
        case .stillRunning:
            return Failure(
                message, hint: "Run 'clusterctl leave' on this node first, or use 'clusterctl node rm --force NODE'.")
        case .noSuchNetwork:
            return Failure(
                message,
                hint:
                    "Run 'clusterctl network ls' to list networks, or 'clusterctl network create NAME' to create one. "
                    + "A network that you may not read needs an administrator's "
                    + "'clusterctl stack configure STACK --network NAME'."
            )
        case .noSuchService, .noSuchNode, .noSuchTask, .noSuchSecret, .noSuchConfig, .noSuchToken:
            let kind = error.reason?.missing ?? ""
            return Failure(message, hint: "Run 'clusterctl \(kind) ls' to list \(kind)s.")
        case nil where error.isNotFound && message.hasPrefix("page not found"):
            return Failure(
                message, hint: "Run 'clusterctl version' to compare the versions of clusterctl and the daemon.")
        case .wrongUnlockKey, .codeRequired, .unknownToken, .programNotFound, .programNotExecutable, .damagedBackup,
            nil:
            return Failure(message)
        }
    }

    /// Explains a failed TLS handshake.
    static func failure(for error: TLSError, at endpoint: Endpoint) -> Failure {
        let hint: String
        switch error {
        case .untrusted:
            hint =
                "ca.pem does not match the certificate of the daemon, or the certificate is for another address.\n"
                + "If the root certificate of the cluster was rotated, create new files on a manager with "
                + "'clusterctl manager client-certificate NAME'."
        case .refused:
            hint =
                "The daemon rejected this client certificate. It may be expired, revoked or from another cluster.\n"
                + "Create a new one on a manager with 'clusterctl manager client-certificate NAME'."
        default:
            hint =
                "Check that the daemon uses TLS on this address. On a worker, clusterd needs --tls-ca, --tls-cert and --tls-key."
        }
        return Failure("\(endpoint): \(error)", hint: hint, exitStatus: Failure.Exit.unreachable)
    }

    /// Names the managers that this daemon knows.
    private static func notAManager(_ session: Session) async -> Failure {
        guard let info = try? await session.engine.fetch(SystemInfo.self, ["info"]) else {
            return Failure(
                "this node is not a manager", hint: "Run the command on a manager, or use --host to connect to one.")
        }
        guard info.swarm.localNodeState == .active else {
            return Failure(
                "this node is not in a cluster",
                hint: "Run 'clusterctl init' to create a cluster, or 'clusterctl join' to join one.\n"
                    + "'clusterctl manager token worker' prints the join command on a manager.")
        }
        let managers = (info.swarm.remoteManagers ?? []).map(\.address).sorted().joined(separator: ", ")
        return Failure(
            "this node is a worker",
            hint: "Run the command on a manager, or use --host to connect to one."
                + (managers.isEmpty ? "" : "\nManagers of this cluster: \(managers)"))
    }
}
