import APIClient
import Model
import NetworkPolicy
import Platform

/// Writes a network policy from the connections that were recorded.
enum StackPolicy: Command {
    static let syntax = Syntax(
        path: ["stack", "policy"],
        summary: "Print a Compose file with a network policy that allows the recorded connections",
        positionals: [.init("ACTION", "suggest"), .init("STACK", "Stack name")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let (action, stack) = (arguments.positionals[0], arguments.positionals[1])
        guard action == "suggest" else { throw arguments.usage("the action must be suggest, not '\(action)'") }
        let report = try await NetworkDenied.report([("stack", stack)], in: session).value
        guard let suggestion = report.suggestion, !suggestion.isEmpty else {
            throw Failure(
                "the stack \(stack) records no connections",
                hint:
                    "Give one of its services the label \(Label.denyStack)=record, deploy it, and use it for a while."
            )
        }
        if report.connections.contains(where: {
            !$0.isDenied && ($0.port == nil || [$0.client, $0.server].contains(UnlistedConnection.hidden))
        }) {
            session.console.warn(
                "Connections without a port, or with other teams, are left out. See 'clusterctl network denied --stack \(stack)'."
            )
        }
        session.console.line("services:")
        for (service, labels) in suggestion.sorted(by: { $0.key < $1.key }) {
            session.console.line("  \(service.after(bytes: stack + "_") ?? service[...]):\n    deploy:\n      labels:")
            for (label, value) in labels.sorted(by: { $0.key < $1.key }) {
                // A string of JSON is one of YAML, and `$` would begin a variable.
                session.console.line("        \(label): \(JSONValue.string(value.replacing("$", with: "$$")).pretty)")
            }
        }
    }
}
