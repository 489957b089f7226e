package import Model
import Platform
package import Store

/// Asks the nodes which of them has a folder, before a task gets its first node. Pure.
///
/// Nodes report all their volumes by themselves, but cannot know which of their folders matter. A node that has the folder with content
/// answers with a record, and `VolumeHome` decides as it does for a volume.
package struct FolderSurvey {
    /// How the planners treat folders.
    package enum Mode {
        /// Only those with records count, as in a plan, which no node answers.
        case known
        case asking
    }

    /// The questions that are not in the state yet.
    private(set) var newProbes: [FolderProbe] = []
    /// The first folder that a node has not answered for, and the host name of that node.
    private(set) var awaited: (path: String, hostname: String)?
    /// The first folder that no node has, and the host name of a node that is down and could have it.
    private(set) var unasked: (path: String, hostname: String)?
    /// The nodes among which the task is placed, because only they have its folders or files; nil for any.
    private(set) var nodeIDs: Set<String>?

    /// - Parameter paths: the folders that the task mounts and that are not bound to its slot.
    init(of paths: [String], for service: Service, _ snapshot: Snapshot, at now: Timestamp) {
        guard !paths.isEmpty else { return }
        let suitable = snapshot.all(Node.self) { $0.hasRegistered && !$0.status.hasLeft && service.fits(on: $0) }
        let nodes = suitable.filter(\.mayRespond)
        for path in paths {
            let probes = snapshot.indexed(FolderProbe.self, by: VolumeIndex.name, path)
            // Such a path binds nothing, so each new task would ask again.
            if probes.isEmpty, snapshot.isKnownAsNoData(path) { continue }
            var found: [FolderProbe.Finding: Set<String>] = [:]
            for node in nodes {
                let probe = snapshot.get(FolderProbe.self, ClusterVolume.id(path, on: node.id))
                if probe == nil { newProbes.append(FolderProbe(of: path, on: node.id, for: service.id, at: now)) }
                guard let finding = probe?.finding else {
                    awaited = awaited ?? (path, node.description.hostname)
                    continue
                }
                if node.isActive { found[finding, default: []].insert(node.id) }
            }
            if let host = suitable.first(where: { !$0.mayRespond })?.description.hostname, service.spec.hasOneSlot,
                snapshot.volumes(named: path).isEmpty, found[.content] == nil
            {
                unasked = unasked ?? (path, host)
            }
            // Replicas create their own folders, unless one has files that they may need.
            let having = found[.content] ?? (service.spec.hasOneSlot ? found[.emptyDirectory] : nil) ?? []
            if !having.isEmpty { nodeIDs = nodeIDs?.intersection(having) ?? having }
        }
        if nodeIDs?.isEmpty == true || nodeIDs?.count == nodes.count(where: \.isActive) { nodeIDs = nil }
    }

    /// Deletes the questions of services whose tasks have all started. The nodes then stop reporting folders that nobody uses.
    package static func prune(_ draft: inout Draft) {
        guard draft.snapshot.count(FolderProbe.self) > 0 else { return }
        var isWaiting: [String: Bool] = [:]
        for probe in draft.snapshot.all(FolderProbe.self) {
            let waits =
                isWaiting[probe.serviceID]
                ?? draft.snapshot.taskSet(ofService: probe.serviceID).contains {
                    $0.desiredState <= .running && $0.status.state < .starting
                }
            isWaiting[probe.serviceID] = waits
            if !waits { draft.delete(probe) }
        }
    }
}

extension Snapshot {
    /// Whether a node has reported the path as a share, a socket, or a file that no task has changed.
    package func isKnownAsNoData(_ path: String) -> Bool { volumes(named: path).contains { $0.volume.mounting != nil } }

    /// The folders that a node is to report; nil if there are none.
    package func folderOrders(for nodeID: String) -> FolderOrders? {
        guard let description = read(Node.self, nodeID, \.description) else { return nil }
        let tasks = taskSet(onNode: nodeID).filter { task in
            !task.status.state.isTerminal
                && (task.mayHaveFolder
                    || task.spec.containerSpec?.mounts?.contains { $0.writableSystemPath != nil } == true)
        }
        // These bind no slot. Backups name the directories among them as left out.
        let systemPaths = tasks.flatMap { task in
            (task.spec.containerSpec?.mounts ?? []).compactMap(\.writableSystemPath).map {
                (try? TaskPlaceholders(task, nodeID: nodeID, node: description).expand($0)) ?? $0
            }
        }
        // The node may have lost its list, or was upgraded while no task ran.
        let unconfirmed = volumes(onNode: nodeID).filter { $0.state != .present || $0.volume.folderKind == nil }
        let names = tasks.flatMap { $0.localVolumeNames(nodeID: nodeID, description) } + unconfirmed.map(\.volume.name)
        let probes = indexed(FolderProbe.self, by: VolumeIndex.node, nodeID).map { ($0.path, $0.createdAt) }
        let orders = FolderOrders(
            used: Set(names.filter(NodeVolume.isFolder) + systemPaths).sorted(),
            probes: Dictionary(probes) { first, _ in first })
        return orders == FolderOrders() ? nil : orders
    }
}

extension Node {
    /// False once it is down, or has lost its session after it announced a shutdown.
    fileprivate var mayRespond: Bool { isShuttingDown == true ? status.state == .ready : status.state != .down }
}
