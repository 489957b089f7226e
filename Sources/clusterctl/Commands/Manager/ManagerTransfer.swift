import APIClient
import HTTP
import Model
import Platform

/// Makes another manager the leader.
enum ManagerTransfer: Command {
    static let syntax = Syntax(
        path: ["manager", "transfer"], summary: "Make another manager the leader",
        positionals: [.init("NODE", "New leader (default: the manager with the most recent state)", .optional)])

    private static let interval: Duration = .milliseconds(50)
    /// An election timeout, and what a slow machine adds.
    private static let patience: Duration = .seconds(10)

    static func run(_ arguments: Arguments, in session: Session) async throws {
        var query: [(String, String?)] = []
        if let name = arguments.positionals.first {
            query = [("node", try await NodeInspect.load(name, session).value.id)]
        }
        let former = try await leader(session)
        try await session.engine.call(.post, ["swarm", "transfer"], query: query)
        var next: Node?
        let hasChanged = try await session.wait(every: interval, within: patience) {
            next = try? await leader(session)
            return next != nil && next?.id != former?.id
        }
        if hasChanged, let next { return session.console.line("\(next.displayName) is the leader now.") }
        throw Failure(
            "\(former?.displayName ?? "the same manager") is still the leader",
            hint: "The other manager did not take over. Run 'clusterctl manager ls' to check whether it is reachable.")
    }

    private static func leader(_ session: Session) async throws -> Node? {
        try await session.engine.fetch([Node].self, ["nodes"]).first { $0.managerStatus?.leader == true }
    }
}
