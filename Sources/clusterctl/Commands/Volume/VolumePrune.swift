import APIClient
import Model

/// Removes volumes that no container uses.
enum VolumePrune: Command {
    static let syntax = Syntax(
        path: ["volume", "prune"], summary: "Remove anonymous volumes on this node that no container uses",
        options: Pruning.options + [
            .flag("all", short: "a", "Also remove named volumes, and the anonymous volumes of stacks"),
            .flag("cluster", "Remove the volumes on all nodes that no service references. Lists them first"),
        ],
        notes: [
            "With --cluster, a volume stays if any service references it, even one that is stopped or runs on another node.",
            "Bind mounts, network shares and CSI volumes stay too. Without --all, only anonymous volumes of removed stacks are removed.",
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        if arguments.flag("cluster") { return try await pruneCluster(arguments, session) }
        let kind = arguments.flag("all") ? "volumes" : "anonymous volumes"
        try await Pruning.confirm("Remove all \(kind) that no container uses?", arguments, session)
        let (removed, bytes) = try await Pruning.run(
            "volumes", removed: "VolumesDeleted", arguments, session,
            filters: arguments.flag("all") ? ["all": ["true"]] : [:])
        Pruning.show(removed, "volumes", to: session)
        session.console.line("Total reclaimed space: \(ByteSize.decimal(bytes))")
    }

    private static func pruneCluster(_ arguments: Arguments, _ session: Session) async throws {
        guard arguments.values("filter").isEmpty else {
            throw arguments.usage("--filter and --cluster cannot be used together")
        }
        let includesNamed = arguments.flag("all")
        let volumes = try await VolumeRemoval.list(in: session)
        let shown = VolumeRemoval(unused: volumes, includesNamed: includesNamed)
        shown.show(in: session)
        let named = VolumeRemoval(unused: volumes, includesNamed: true).removed.count - shown.removed.count
        if named > 0 { session.console.line("Unused named volumes: \(named). They are removed only with --all") }
        guard !shown.removed.isEmpty else { return session.console.line("Nothing to remove") }
        try await Pruning.confirm("Remove these volumes with their snapshots and standby copies?", arguments, session)
        let present = VolumeRemoval(unused: try await VolumeRemoval.list(in: session), includesNamed: includesNamed)
        try await VolumeRemoval.remove(
            present.removed(alsoBy: shown), within: .zero,
            retry: "volume prune --cluster" + (includesNamed ? " --all" : ""), in: session)
    }
}
