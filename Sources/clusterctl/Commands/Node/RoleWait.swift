import APIClient
import DockerAPI
import HTTP
import Model
import Platform

/// Changes the roles of nodes, and waits until the changes are complete.
enum RoleWait {
    static let options: [Syntax.Option] = [
        .flag("detach", short: "d", "Do not wait for the change to complete"),
        .value("timeout", "DURATION", "How long to wait (default 1m)"),
    ]

    private static let interval: Duration = .milliseconds(100)

    static func change(to role: NodeRole, _ arguments: Arguments, in session: Session) async throws {
        let timeout = Duration.nanoseconds(try arguments.nanoseconds("timeout") ?? 60_000_000_000)
        try await session.forEach(arguments.positionals) { name in
            let node = try await NodeInspect.load(name, session).value
            guard node.spec.role != role else {
                return session.console.line("Node \(node.displayName) is already a \(role.rawValue).")
            }
            try await NodeUpdate.change(node.id, session) { $0.role = role }
            if !arguments.flag("detach") {
                // A manager that is down leaves the Raft group all the same, and can be removed only afterwards.
                let isDone =
                    node.status.state == .ready || role == .worker
                    ? try await wait(for: node, role, timeout, in: session) : false
                if !isDone {
                    session.console.warn(
                        "\(node.displayName) is down. It becomes a \(role.rawValue) when it comes back.")
                }
            }
            session.console.line(
                role == .manager
                    ? "Node \(node.displayName) promoted to a manager in the swarm."
                    : "Manager \(node.displayName) demoted in the swarm.")
        }
    }

    /// - Returns: false if the rest of the change waits for the node, which is down.
    private static func wait(for node: Node, _ role: NodeRole, _ timeout: Duration, in session: Session) async throws
        -> Bool
    {
        let own = try await session.engine.fetch(SystemInfo.self, ["info"]).swarm.nodeID
        var word = ""
        var isDown = false
        let hasEnded = try await session.wait(every: interval, within: timeout) {
            let now: Node
            do { now = try await session.engine.fetch(Node.self, ["nodes", node.id]) } catch let error as EngineError
                where error.reason == .notAManager && (role == .worker || node.id != own)
            {
                guard node.id != own else { return true }
                session.console.warn(
                    "The change was accepted. The node you are connected to is no longer a manager and cannot show "
                        + "when it is complete. Run 'clusterctl node ls' on another manager.")
                return true
            }
            // Somebody else has changed the role again.
            guard now.spec.role == role else { return true }
            isDown = role == .worker && now.managerStatus == nil && now.status.state == .down
            word = now.status.message ?? now.status.state.rawValue
            return isDown || now.is(role)
        } onTransientError: {
            word = "no manager responds"
        }
        guard hasEnded else {
            throw Failure(
                "\(node.displayName) is not a \(role.rawValue) after \(DurationText.human(timeout).firstLowercased) (\(word))",
                hint: "The cluster keeps trying. Check 'clusterctl node ls' and the log of clusterd on the leader.")
        }
        return !isDown
    }
}

extension Node {
    /// Whether it is one, and has said so.
    func `is`(_ role: NodeRole) -> Bool {
        switch role {
        case .manager: managerStatus?.reachability == .reachable
        case .worker: managerStatus == nil && currentRole == .worker && certificate?.role != .manager
        }
    }
}
