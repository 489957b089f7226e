import APIClient
import HTTP

/// Releases the claim of a lost node on a CSI volume.
enum VolumeDetach: Command {
    static let syntax = Syntax(
        path: ["volume", "detach"], summary: "Detach a CSI volume from a lost node",
        positionals: [.init("VOLUME", "Volume name"), .init("NODE", "Host name or ID of the node")],
        options: [.flag("yes", short: "y", "Confirm that the node is off, without a prompt")],
        notes: [
            "Turn the node off first. If it is only unreachable, two nodes write to the volume, which can destroy its file system."
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let (name, node) = (arguments.positionals[0], arguments.positionals[1])
        try await arguments.confirm("Is \(node) turned off, or without the volume?", in: session)
        try await session.engine.call(.post, ["cluster", "csi-volumes", name, "detach"], query: [("node", node)])
        session.console.line("\(name) is being detached from \(node). Its tasks start elsewhere then")
    }
}
