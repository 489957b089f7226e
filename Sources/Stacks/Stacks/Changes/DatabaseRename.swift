import APIClient
import Compose
import Model
import Platform

/// A database that gets another name and another volume, and whose old service has to go first, as for its published port. Pure.
///
/// A node rejects such a task until a user has chosen. That is too late here, because no server would run meanwhile.
struct DatabaseRename {
    private let old: String
    private let new: String
    private let previous: String
    private let next: String

    init?(of removed: Service, by change: StackChanges.ServiceChange) {
        let (before, after) = (Self.dataSources(of: removed.spec), Self.dataSources(of: change.spec))
        guard change.existing?.spec.isStopped != false, !removed.spec.isStopped, change.needsPlace(of: removed),
            ServiceProgram(removed.spec).image == ServiceProgram(change.spec).image,
            let previous = before.first, let next = after.first, !before.contains(where: after.contains)
        else { return nil }
        (old, new) = (removed.name ?? "", change.service.name)
        self.previous = previous
        self.next = next
    }

    /// Nil if a user has made a choice that can be carried out, if the old service has no data, or if the new volume has files from somewhere else.
    func refusal(among volumes: [VolumeSummary]) -> Failure? {
        let used = volumes.filter { $0.name == previous && $0.choices != nil }
        let choice = used.flatMap { $0.choices ?? [] }.last { $0.next == next }
        let existing = volumes.filter { $0.name == next }
        let older = existing.filter { $0.slots.contains { $0.hasPrefix(bytes: new.lowercased() + ".") } }
        // The new task stays on the node of its older files, and a copy needs both volumes on one node.
        let otherNode = older.contains { own in used.contains { $0.nodeID == own.nodeID } } ? nil : older.first?.node
        guard !used.isEmpty, existing.isEmpty || !older.isEmpty,
            choice == nil || choice?.copies == true && otherNode != nil
        else { return nil }
        let names = [previous, next].map { $0.contains(byte: " ") ? "\"\($0)\"" : $0 }
        let words = names.joined(separator: " ")
        let move = otherNode.map { "'clusterctl volume move \(names[0]) \($0)' and " } ?? ""
        return Failure(
            "\(new) would start \(older.isEmpty ? "empty" : "on older files") in \(next), while the data of "
                + "\(old) is in \(previous). To copy the data, run \(move)'clusterctl volume replace --copy "
                + "\(words)'. To continue without it, run 'clusterctl volume replace --empty \(words)'",
            hint: "Then run the command again. Nothing was changed in the cluster.")
    }

    /// The volumes and directories in which a database server other than a cache keeps its files.
    private static func dataSources(of spec: ServiceSpec) -> [String] {
        let program = ServiceProgram(spec)
        guard !program.isKeyValueStore, !spec.isJob, spec.labels?[Label.lostNode.name] != "replace" else {
            return []
        }
        return (spec.taskTemplate.containerSpec?.mounts ?? []).filter {
            $0.readOnly != true && $0.mounting == nil && program.keepsDatabase(at: $0.target)
                && program.isServer(writingTo: $0.target)
        }.compactMap { $0.volumeName ?? $0.folder }
    }
}
