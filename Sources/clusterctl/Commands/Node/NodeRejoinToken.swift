import APIClient
import HTTP
import Model
import Platform

/// Issues a token with which a worker returns after its certificate has expired.
enum NodeRejoinToken: Command {
    static let syntax = Syntax(
        path: ["node", "rejoin-token"],
        summary: "Let a worker rejoin after its certificate expired while it was offline",
        positionals: [.init("NODE", "Node name, ID or ID prefix")],
        options: [
            .value("valid-for", "DURATION", "Time until the token expires, at most 7d (default 1h)"),
            .flag("quiet", short: "q", "Print only the token"),
        ],
        notes: [
            "It prints a command to run on the worker, which keeps its ID, labels and volumes. A connected node is refused.",
            "The token works once, and replaces the node's previous one. Anyone who has it can become this node, so keep it secret.",
        ],
        examples: [.init("clusterctl node rejoin-token host4", "Print the command that brings host4 back")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let request = RejoinTokenRequest(validity: try arguments.nanoseconds("valid-for"))
        let invitation = try await session.engine.joinInvitation()
        let name = arguments.positionals[0]
        let response = try await session.engine.fetch(
            RejoinTokenResponse.self, ["nodes", NodeInspect.reference(name, session), "rejoin-token"], method: .post,
            json: request)
        guard !arguments.flag("quiet") else { return session.console.line(response.token) }
        session.console.warn(
            "Run this command on \(name). It works once, until \(Timestamp(seconds: response.expiresAt.seconds)).")
        let addresses = invitation.addresses + invitation.outerAddresses
        let words = addresses.map { $0.hasPrefix("[") ? "'\($0)'" : $0 }
        session.console.line("clusterctl join --token \(response.token) \(words.joined(separator: " "))")
    }
}
