import APIClient
import HTTP
import Model
import Platform

/// Adds a user, and prints the link of the invitation.
enum UserAdd: Command {
    /// The options that `user update` has too.
    static let options =
        RoleOptions.all + [
            .value("email", "ADDRESS", "Email address that applications get in Remote-Email"),
            .repeated("group", "NAME", "Group that routes can grant access to"),
        ]

    static let syntax = Syntax(
        path: ["user", "add"], summary: "Add a user, and print a link with which the person sets a password",
        positionals: [.init("NAME", "User name")], options: options,
        notes: [
            "The link works once, for 7 days. 'clusterctl user update NAME --reset' makes a new one.", RoleOptions.note,
        ],
        examples: [
            .init("clusterctl user add jane --role admin", "Invite an administrator"),
            .init(
                "clusterctl user add rob --role deployer --stack shop --domain shop.example.com",
                "Invite a developer of one stack"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        var request = try request(from: arguments)
        guard request.role != nil else { throw arguments.usage("missing required option --role") }
        request.name = arguments.positionals[0]
        try show(
            await session.engine.fetch(Fetched<UserDetail>.self, ["cluster", "users"], method: .post, json: request),
            in: session)
    }

    static func request(from arguments: Arguments) throws(UsageError) -> UserRequest {
        var request = UserRequest()
        request.role = try RoleOptions.role(in: arguments)
        request.email = arguments.value("email")
        request.groups = arguments.given("group")?.filter { !$0.isEmpty }
        return request
    }

    /// Prints the link of a new invitation, or else the user's name.
    static func show(_ answer: Fetched<UserDetail>, in session: Session) throws {
        guard case .table = session.format else { return try session.show([answer.raw]) }
        let user = answer.value
        guard let invitation = user.invitation else { return session.console.line(Terminal.harmless(user.name)) }
        session.console.line(Terminal.harmless((user.dashboard ?? "https://DASHBOARD/") + invitation))
        session.console.warn("Send this link to \(user.name). It works once, for 7 days.")
        guard user.dashboard == nil else { return }
        session.console.warn(of: [
            "the dashboard has no host name. Set one with 'clusterctl proxy update --dashboard-host HOST "
                + "--dashboard-range CIDR', and replace DASHBOARD with it"
        ])
    }
}
