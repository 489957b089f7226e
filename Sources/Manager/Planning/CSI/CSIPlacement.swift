import Model
import Platform
import Store

/// Decides on which nodes a task can have its CSI volumes, and claims them. Pure.
struct CSIPlacement {
    let task: ClusterTask
    /// The state, including the claims of the tasks that were placed before this one.
    let snapshot: Snapshot

    /// Why no node can give the task a volume.
    struct Wait: Error {
        let text: String
        var reason = TaskReason.awaitsVolume

        var note: TaskNote { TaskNote(text, reason) }
    }

    /// The nodes that can give the task all its volumes.
    ///
    /// - Throws: `Wait` with the message for the task if there is none.
    func nodes() throws(Wait) -> Set<String> {
        var allowed = task.nodeID.map { Set([$0]) }
        for (name, writes) in task.csiUses.sorted(by: { $0.key < $1.key }) {
            do { allowed = try nodes(for: name, writes: writes, among: allowed) } catch {
                throw Wait(text: "\(VolumeWait.prefix)\(name.prefix(255)): \(error.text)", reason: error.reason)
            }
        }
        return allowed ?? []
    }

    private func nodes(for name: String, writes: Bool, among allowed: Set<String>?) throws(Wait) -> Set<String> {
        let wait = { (reason: String) in Wait(text: reason) }
        guard let volume = snapshot.named(CSIVolume.self, name).first, !volume.isRemoved else {
            throw Wait(
                text: "there is no such cluster volume. Create it with 'clusterctl volume create --scope'",
                reason: .volumeNeedsPerson)
        }
        guard let info = volume.info else {
            throw wait(volume.problems.values.min() ?? "the plugin \(volume.plugin) has not created it yet")
        }
        guard volume.spec.availability ?? .active == .active else { throw wait("it is paused or drained") }
        guard !writes || volume.spec.sharing != .readers else {
            throw wait("it is shared read-only. Mount it with readonly")
        }
        var reason = wait("no node that the task can use runs the plugin \(volume.plugin) where the volume is")
        var nodes = Set<String>()
        for (nodeID, plugin) in snapshot.nodes(withPlugin: volume.plugin)
        where plugin.nodeID != nil && allowed?.contains(nodeID) != false {
            guard info.topology.isEmpty || info.topology.contains(where: { $0.contains(plugin.topology) }) else {
                continue
            }
            if let obstacle = volume.claims.lazy.compactMap({ obstacle(in: $0, of: volume, writes: writes, on: nodeID) }
            ).first {
                reason = obstacle
            } else if volume.claim(of: nodeID) == nil, plugin.volumeLimit > 0,
                snapshot.csiVolumes(claimedBy: nodeID).count(where: { $0.plugin == volume.plugin })
                    >= plugin.volumeLimit
            {
                reason = wait("the nodes have as many volumes as the plugin allows")
            } else {
                nodes.insert(nodeID)
            }
        }
        guard !nodes.isEmpty else { throw reason }
        return nodes
    }

    /// Why a claim keeps the task from using the volume on a node; nil if it does not.
    private func obstacle(in claim: CSIVolume.Claim, of volume: CSIVolume, writes: Bool, on nodeID: String) -> Wait? {
        let (isHere, sharing) = (claim.nodeID == nodeID, volume.spec.sharing)
        let rivals = claim.tasks.filter { id, otherWrites in
            (sharing == .oneTask || sharing == .oneWriter && writes && otherWrites) && !(isHere && takesTurns(with: id))
        }
        // A claim that is ending no longer says whether its tasks have written.
        let excludesOthers =
            volume.spec.scope == .single || !claim.isOpen && (sharing == .oneTask || sharing == .oneWriter && writes)
        guard !rivals.isEmpty || (isHere ? !claim.isOpen : excludesOthers) else { return nil }
        if claim.state != .detaching, !snapshot.isUp(claim.nodeID) {
            return Wait(text: volume.advice(onLostNodeOf: claim), reason: .volumeNeedsPerson)
        }
        let user = (rivals.isEmpty ? claim.tasks : rivals).keys.min().flatMap { snapshot.get(ClusterTask.self, $0) }
        let text =
            user.map { "\($0.placeName(in: snapshot)) uses it on \(claim.hostname)" }
            ?? "it is being detached from \(claim.hostname)"
        return Wait(text: text)
    }

    /// Whether the two count as one task: they belong to one group, or this one starts only when the other has stopped.
    private func takesTurns(with otherID: String) -> Bool {
        guard let other = snapshot.get(ClusterTask.self, otherID) else { return false }
        if task.mainTask?.id ?? task.id == other.mainTask?.id ?? other.id { return true }
        guard other.serviceID == task.serviceID, Slot.key(of: other) == Slot.key(of: task) else { return false }
        return other.desiredState > .running || task.replaces == other.id
    }

    /// Adds the task to the claims of one of its `nodes`.
    func claim(on nodeID: String, _ draft: inout Draft) {
        for (name, writes) in task.csiUses.sorted(by: { $0.key < $1.key }) {
            guard var volume = snapshot.named(CSIVolume.self, name).first, let node = snapshot.get(Node.self, nodeID)
            else { continue }
            let plugin = snapshot.get(CSINode.self, nodeID)?.plugins.first {
                $0.name == volume.plugin && $0.nodeID != nil
            }
            var claim =
                volume.claim(of: nodeID) ?? CSIVolume.Claim(id: task.id, on: node, pluginNodeID: plugin?.nodeID ?? "")
            claim.tasks[task.id] = writes
            volume.claims = (volume.claims.filter { $0.nodeID != nodeID } + [claim]).sorted { $0.nodeID < $1.nodeID }
            draft.put(volume)
        }
    }
}
