import APIClient
import HTTP
import Model
import Platform

/// Removes nodes from the cluster.
enum NodeRemove: Command {
    static let syntax = Syntax(
        path: ["node", "rm"], summary: "Remove nodes that are down from the cluster",
        positionals: [.init("NODE", "Node name, ID or ID prefix", .many)],
        options: [
            .flag(
                "force", short: "f", "Remove a node even if it is up or a manager, and abandon the data in its volumes")
        ],
        notes: [
            "Without --force, tasks whose volumes are on the node keep waiting until its host joins again.",
            "With --force on a terminal, it first offers to restore that data from backups on other nodes.",
        ])

    static let changesManagers = true

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let isForced = arguments.flag("force")
        try await session.forEach(arguments.positionals) { name in
            var volumes = await boundVolumes(on: name, session)
            let backups = await newestBackups(of: volumes, session)
            if isForced, session.input.isTerminal, try await restores(volumes, from: backups, session) {
                volumes = await boundVolumes(on: name, session)
            }
            try await session.engine.call(.delete, ["nodes", name], query: isForced ? [("force", "1")] : [])
            session.console.line(name)
            for volume in volumes {
                session.console.warn(warning(volume, isForced: isForced, backup: backups[volume.name]))
            }
        }
    }

    /// The newest backup of each volume, by volume name.
    private static func newestBackups(of volumes: [VolumeSummary], _ session: Session) async -> [String: VolumeBackup] {
        guard !volumes.isEmpty, let rows = try? await session.volumeBackups(named: nil, in: nil) else { return [:] }
        let own = rows.map(\.value).filter { row in
            volumes.contains {
                $0.name == row.volume.name && ($0.node == row.hostname || $0.slots.contains(where: row.slots.contains))
            }
        }
        return Dictionary(own.map { ($0.volume.name, $0) }) { $1 }
    }

    /// Lists the data of the node, and asks whether its backups are restored on other nodes.
    ///
    /// - Returns: whether they were.
    private static func restores(_ volumes: [VolumeSummary], from backups: [String: VolumeBackup], _ session: Session)
        async throws -> Bool
    {
        guard let node = volumes.first, !backups.isEmpty else { return false }
        session.console.line("\(node.node) has this data. Its tasks would start without it on other nodes:")
        for volume in volumes {
            let saved =
                backups[volume.name].map { "saved at \(Timestamp(seconds: $0.createdAt.seconds))" } ?? "no backup"
            session.console.line(
                Terminal.harmless("  \(volume.text) of \(volume.slots.joined(separator: ", ")): \(saved)"))
        }
        guard volumes.allSatisfy({ $0.status != "ok" }) else {
            guard
                try await session.agrees(
                    to: "The node is up, so a move would lose nothing. Abandon its data anyway?")
            else {
                throw Failure(
                    "nothing was changed", hint: "Run 'clusterctl node drain \(node.node) --move-volumes' first.")
            }
            return false
        }
        guard try await session.agrees(to: "Restore the backups on other nodes first?") else {
            guard try await session.agrees(to: "Abandon this data?") else { throw Failure("nothing was changed") }
            return false
        }
        var request = OperationRequest()
        request.allowsEmpty = true
        // A restore takes the other volumes of its tasks along.
        while let backup = await boundVolumes(on: node.nodeID, session).compactMap({ backups[$0.name] }).max(by: {
            $0.createdAt < $1.createdAt
        }) {
            let begun = try await session.engine.fetch(
                [OperationSummary].self, ["cluster", "volume-backups", backup.id, "restore"], method: .post,
                json: request)
            try await OperationWait.run(begun, in: session)
            guard begun.allSatisfy({ $0.source != $0.target }) else {
                throw Failure("\(node.node) is back, and was not removed")
            }
        }
        return true
    }

    /// Empty if the caller may not list volumes.
    private static func boundVolumes(on name: String, _ session: Session) async -> [VolumeSummary] {
        guard let node = try? await NodeInspect.load(name, session).value else { return [] }
        let volumes = try? await session.engine.fetch(
            [VolumeSummary].self, ["cluster", "volumes"], query: [("node", node.id)])
        return (volumes ?? []).filter { !$0.slots.isEmpty }
    }

    static func warning(_ volume: VolumeSummary, isForced: Bool, backup: VolumeBackup? = nil) -> String {
        let tasks = volume.slots.joined(separator: ", ")
        let restore = backup.map {
            "'clusterctl backup restore \($0.volume.shortName) --backup \($0.backupID) --node \($0.hostname)' restores its data of "
                + "\(Timestamp(seconds: $0.createdAt.seconds))"
        }
        let ways = [restore, isForced ? nil : "'clusterctl volume release' abandons the data"].compactMap(\.self)
        let fact =
            isForced
            ? "\(tasks) gave up \(volume.text)" : "\(volume.text) stays bound to \(tasks), in case the host joins again"
        return ([fact] + ways).joined(separator: ". ")
    }
}
