import APIClient
import Channels
import Model
import Platform
import Provisioning

/// Prints user data with which cloud machines join the cluster.
enum NodeCloudInit: Command {
    static let syntax = Syntax(
        path: ["node", "cloud-init"], summary: "Print cloud-init user data with which new machines join the cluster",
        options: [
            NodeAdd.roleOption, .value("valid-for", "DURATION", "Time until its join token expires (default 1h)"),
        ]
            + HostArguments.repository,
        notes: [
            "Without --repository, the machine must have Martlet installed, as the OS image does.",
            "Until the token expires, anyone with the user data can join nodes. "
                + "'clusterctl manager token ROLE --rotate' revokes it earlier.",
        ],
        examples: [.init("clusterctl node cloud-init > user-data", "Write user data for a machine with the OS image")])

    private static let longest: Duration = .seconds(366 * 86_400)

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let (role, repository) = (try NodeAdd.role(arguments), try HostArguments.repository(arguments))
        let validity = try arguments.nanoseconds("valid-for").map { Duration.nanoseconds($0) } ?? .seconds(3600)
        guard (.seconds(1)...longest).contains(validity) else {
            throw arguments.usage("--valid-for must be from 1s to 366d")
        }
        let invitation = try await session.engine.joinInvitation()
        // The managers judge the token by their own clocks.
        let end = try await session.engine.fetch(SystemInfo.self, ["info"]).systemTime + validity
        guard let token = JoinToken(invitation.token(role))?.expiring(at: end) else {
            throw Failure("the join token is corrupt")
        }
        session.console.write(
            CloudInit.userData(
                token: token.description, until: end, managers: invitation.addresses + invitation.outerAddresses,
                repository: repository))
        session.console.warn(
            "The token in this user data joins \(role.rawValue)s until \(Timestamp(seconds: end.seconds)).")
    }
}
