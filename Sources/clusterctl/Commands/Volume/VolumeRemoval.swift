import APIClient
import HTTP
import Model
import Platform

/// The volumes on all nodes that a command is about to remove, and those that it keeps.
struct VolumeRemoval {
    private static let interval: Duration = .milliseconds(250)

    private(set) var removed: [VolumeSummary] = []
    private(set) var kept: [(volume: VolumeSummary, reason: String)] = []

    /// Lists the volumes of all nodes.
    static func list(in session: Session) async throws -> [VolumeSummary] {
        try await session.engine.fetch([VolumeSummary].self, ["cluster", "volumes"])
            .sorted { ($0.name, $0.node) < ($1.name, $1.node) }
    }

    /// The volumes that no service needs.
    init(unused volumes: [VolumeSummary], includesNamed: Bool) {
        removed = volumes.filter { volume in
            volume.usage.map { $0.services.isEmpty && $0.keptBecause == nil && (includesNamed || $0.isAnonymous) }
                ?? false
        }
    }

    /// The volumes of a stack, with the former copies that moves and restores have left of them.
    ///
    /// - Parameter services: those of the stack that still exist.
    init(of stack: String, _ services: [ServiceSpec], among volumes: [VolumeSummary]) {
        let own = Set(services.compactMap(\.name))
        let mounts = services.flatMap { $0.taskTemplate.containerSpec?.mounts ?? [] }
        // A stack labels the mounts of the volumes that it declares. An external volume may inherit the label from a service.
        let declared = Set(
            mounts.filter { $0.volumeOptions?.labels?[StackLabel.name] == stack }.compactMap(\.volumeName))
        let external = Set(mounts.compactMap(\.volumeName)).subtracting(declared)
        for volume in volumes {
            let isLabelled = volume.labels?[StackLabel.name] == stack
            guard isLabelled || volume.usage?.services.contains(where: own.contains) == true else { continue }
            let isNamedByStack =
                volume.usage?.isAnonymous == true || declared.contains(volume.name)
                || volume.name.hasPrefix(stack + "_")
            add(volume, ownServices: own, isExternal: !isLabelled || !isNamedByStack || external.contains(volume.name))
        }
        let stems = removed.map { ($0.usage?.isAnonymous == true ? String($0.name.prefix(12)) : $0.name) + ".old-" }
        for volume in volumes
        where volume.usage?.isSetAside == true && stems.contains(where: { volume.name.hasPrefix($0) }) {
            guard volume.usage?.services.contains(where: own.contains) != true else { continue }
            add(volume, ownServices: own, isExternal: false)
        }
    }

    private mutating func add(_ volume: VolumeSummary, ownServices: Set<String>, isExternal: Bool) {
        let other = volume.usage?.services.first { !ownServices.contains($0) }.map { "the service \($0) uses it" }
        if let reason = volume.usage?.keptBecause ?? other
            ?? (isExternal ? "it is external, or does not belong to the stack" : nil)
        {
            kept.append((volume, reason))
        } else {
            removed.append(volume)
        }
    }

    /// Those of the volumes to remove that an earlier list had too. The cluster may have changed while the user was asked.
    func removed(alsoBy agreed: VolumeRemoval) -> [VolumeSummary] {
        let known = Set(agreed.removed.map { [$0.nodeID, $0.name] })
        return removed.filter { known.contains([$0.nodeID, $0.name]) }
    }

    /// Prints both lists.
    func show(in session: Session) {
        for volume in removed { session.console.line(Terminal.harmless("remove \(volume.text)")) }
        for (volume, reason) in kept {
            let node = volume.node.isEmpty ? "" : " on \(volume.node)"
            session.console.line(Terminal.harmless("keep \(volume.name)\(node): \(reason)"))
        }
    }

    /// Removes volumes, each once its containers are gone. One that fails does not stop the others.
    ///
    /// - Parameter retry: the command to repeat after a failure.
    static func remove(_ volumes: [VolumeSummary], within timeout: Duration, retry: String, in session: Session)
        async throws
    {
        let deadline = session.time.monotonic + timeout
        var failures: [String] = []
        for volume in volumes {
            do {
                try await remove(volume, until: deadline, in: session)
                session.console.line("volume \(volume.name) removed from \(volume.node)")
            } catch let error as EngineError {
                failures.append("volume \(volume.name) was not removed from \(volume.node): \(error.plainMessage)")
            }
        }
        guard !failures.isEmpty else { return }
        throw Failure(
            failures.map { Terminal.harmless($0) }.joined(separator: "\n"),
            hint: "Run 'clusterctl \(retry)' again when the cause is gone.")
    }

    private static func remove(_ volume: VolumeSummary, until deadline: Duration, in session: Session)
        async throws
    {
        try await session.wait(every: interval) {
            do {
                try await session.engine.call(
                    .delete, ["cluster", "volumes", volume.name], query: [("node", volume.nodeID)])
                return true
            } catch let error as EngineError where error.isNotFound {
                return true
            } catch let error as EngineError
                where [400, 409].contains(error.status) && session.time.monotonic < deadline
            {
                return false
            }
        }
    }
}
