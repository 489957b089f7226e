import Model
import Platform
import Store

/// The data of a database that has left its stack, for a new one that may be the same under another name. Pure.
///
/// The new task goes to the node of that data, which compares the two and asks the user. If it cannot run there, it waits.
/// A rollback across such a rename is the same case, except that the slot has its older files.
struct RenamedDatabase {
    let record: ClusterVolume
    /// The mount through which the previous service has used the data.
    let use: ClusterVolume.Use
    private let service: Service
    /// The new place, as `volume replace` names it.
    private let next: String
    /// Whether the slot has run before the rename.
    private var hasOlderFiles = false

    /// Nil if the slot has current data of its own, or if a user has chosen to start without the other data.
    init?(for task: ClusterTask, of service: Service, _ snapshot: Snapshot) {
        guard let stack = service.spec.stack, task.slot != nil || task.spec.hasLocalVolume, !service.spec.isJob,
            !service.spec.isOneTimeCommand, !service.spec.leavesDataBehind
        else { return nil }
        let slot = task.slotName
        let bound = snapshot.volumes(boundTo: slot)
        guard !bound.contains(where: { $0.state == .requested }), DatabaseSuccession.isDatabase(service.spec) else {
            return nil
        }
        let mounted = task.localVolumeNames(nodeID: "", nil)
        let used = bound.filter {
            $0.uses?.contains { $0.slot == slot } == true && (!$0.isSuperseded || mounted.contains($0.volume.name))
        }
        let program = ServiceProgram(service.spec)
        let mounts = (task.spec.containerSpec?.mounts ?? []).filter { program.keepsDatabase(at: $0.target) }
        let targets = mounts.map(\.target)
        let places = task.dataMounts(nodeID: "", nil).filter { targets.contains($0.mount.target) }
        let own = places.flatMap { snapshot.volumes(named: $0.name) }
        // A share or a plugin may have the files already.
        guard !mounts.contains(where: { $0.mounting != nil }), !used.isEmpty || !own.contains(where: \.hasData),
            // A client such as psql has the image of its server.
            !places.isEmpty || task.slot != nil && program.isServer(writingTo: targets.first ?? ""),
            !DatabaseSuccession.isRollingBackByRule(service, snapshot)
        else { return nil }
        let present = (DatabaseSuccession.stackServices(of: service, snapshot) ?? []).map { $0.lowercased() }
        let inMemory = places.isEmpty ? mounts.filter { $0.type == .tmpfs }.map(\.target) : []
        let isDataPath = { (path: String) -> Bool in
            guard !inMemory.contains(where: { Files.isWithin(path, $0) }) else { return false }
            return targets.isEmpty ? program.keepsDatabase(at: path) : targets.contains { FolderPath.overlap($0, path) }
        }
        let left = snapshot.all(ClusterVolume.self) { record in
            record.state == .present && record.isReleased != true && record.volume.mounting == nil
                && record.uses?.allSatisfy { !present.contains(String($0.slot.cut(byte: ".").before)) } == true
                && service.volumeLimit?.team.mayMount(record.volume) ?? true
        }
        var candidates = left.compactMap { record -> RenamedDatabase? in
            let use = record.uses?.first { use in
                record.isUsed(by: use, in: stack, snapshot) && isDataPath(use.target)
                    && (service.spec.hasOneSlot || task.slot.map { use.slot.hasSuffix(".\($0)") } ?? true)
            }
            return use.map { RenamedDatabase(record, $0, service, next: places.first?.source ?? slot) }
        }
        let names = places.map(\.source) + [slot]
        if task.slot == nil {
            // On the other nodes that a global service fits, its own tasks are asked about the data.
            let here = candidates.filter { $0.record.nodeID == task.nodeID }
            candidates = here.isEmpty ? candidates.filter { !$0.fitsNode(snapshot) } : here
        }
        if !used.isEmpty {
            guard
                let newer = candidates.first(where: { other in
                    used.contains { other.hasSucceeded($0, of: task, named: names, snapshot) }
                })
            else { return nil }
            self = newer
            hasOlderFiles = true
        } else if let chosen = candidates.first(where: { names.contains($0.record.lastReplacement?.next ?? "") }) {
            guard chosen.record.lastReplacement?.copies == true else { return nil }
            self = chosen
        } else {
            let open = candidates.filter { !$0.record.isReplaced(snapshot) }
            guard let best = open.max(by: { $0.rank(snapshot) < $1.rank(snapshot) }) else { return nil }
            self = best
        }
    }

    private init(_ record: ClusterVolume, _ use: ClusterVolume.Use, _ service: Service, next: String) {
        self.record = record
        self.use = use
        self.service = service
        self.next = next
    }

    /// Whether this data has replaced a volume of the slot, which has not run since. A restore of that volume alone counts as
    /// a run, until the successor runs again.
    private func hasSucceeded(_ older: ClusterVolume, of task: ClusterTask, named names: [String], _ snapshot: Snapshot)
        -> Bool
    {
        let restored = older.lastRestore?.replacedAt ?? .zero
        let successor = snapshot.get(Service.self, use.serviceID)?.example(slot: task.slot)
        guard older.createdAt < record.createdAt,
            restored <= record.lastRestore?.replacedAt ?? record.createdAt
                || successor?.hasRun(since: restored, on: record.nodeID, snapshot) == true,
            !task.hasRun(since: record.createdAt, on: older.nodeID, snapshot)
        else { return false }
        // The choice to go back removes the one that was made for the rename.
        if let back = record.lastReplacement, (names + [older.volume.shortName]).contains(back.next) {
            return back.copies
        }
        return [use.source, use.slot, record.volume.shortName].contains(older.lastReplacement?.next ?? "")
    }

    private func fitsNode(_ snapshot: Snapshot) -> Bool {
        snapshot.read(Node.self, record.nodeID) { service.fits(on: $0) } == true
    }

    /// Several databases may be renamed at once. Their constraints and names tell them apart.
    private func rank(_ snapshot: Snapshot) -> (Int, Int, Timestamp) {
        let likeness = zip(use.slot.utf8, (service.name ?? "").lowercased().utf8).prefix { $0 == $1 }.count
        return (fitsNode(snapshot) ? 1 : 0, likeness, record.createdAt)
    }

    /// True for Redis and Valkey without an append-only file. They only prefer the node, and never wait for it.
    var isCache: Bool {
        let container = service.spec.taskTemplate.containerSpec
        let command = ((container?.command ?? []) + (container?.args ?? [])).joined(separator: " ")
        return ServiceProgram(service.spec).isKeyValueStore && command.cut(bytes: "appendonly yes").after == nil
    }

    /// Why the task cannot go to the node of the data, and how to change that; nil if it can.
    func obstacle(_ snapshot: Snapshot) -> String? {
        let name = record.volume.shortName
        guard let node = snapshot.get(Node.self, record.nodeID), snapshot.isUp(node.id) else {
            let backup = snapshot.backups(of: record).isEmpty ? "" : ", or run 'clusterctl backup restore \(name)'"
            return "The node is down. To keep the data, bring it back\(backup)"
        }
        guard node.isActive else {
            return
                "The node is paused or drained. To keep the data, run 'clusterctl node activate \(record.hostname)'"
        }
        guard !service.fits(on: node) else { return nil }
        return "The service does not fit that node. To keep the data, run 'clusterctl volume move \(name) NODE'"
    }

    /// The message for the task of a global service that would start empty, while the data is on a node without such a task.
    static func wait(ofGlobal task: ClusterTask, _ snapshot: Snapshot) -> TaskNote? {
        guard task.slot == nil, task.mainTask == nil, let service = snapshot.get(Service.self, task.serviceID),
            let renamed = RenamedDatabase(for: task, of: service, snapshot), renamed.record.nodeID != task.nodeID
        else { return nil }
        return renamed.wait(at: .anywhere, snapshot)
    }

    /// The message of a task that has to wait for a user; nil if it goes to the node of the data.
    func wait(at home: VolumeHome, _ snapshot: Snapshot) -> TaskNote? {
        let name = record.volume.shortName
        var reason = obstacle(snapshot)
        if case .undecided(let records) = home, let other = records.first(where: { $0.nodeID != record.nodeID }) {
            reason =
                reason
                ?? "The service needs \(other.volume.shortName) on \(other.hostname). To keep the data, run "
                + "'clusterctl volume move \(name) \(other.hostname)'"
        }
        guard let reason, !isCache else { return nil }
        let words = [record.volume.owner == nil ? use.source : name, next].map {
            $0.contains(byte: " ") ? "\"\($0)\"" : $0
        }
        return TaskNote(
            "\(VolumeWait.prefix)\(name) on node \(record.hostname): it has the data of \(use.slot), which is no longer in the "
                + "stack. \(reason). To start \(hasOlderFiles ? "on the older files" : "empty"), run "
                + "'clusterctl volume replace --empty \(words.joined(separator: " "))'",
            .volumeNeedsPerson)
    }
}

extension ClusterTask {
    /// Whether a task of its slot runs on the node, or has been started there since that time.
    fileprivate func hasRun(since time: Timestamp, on node: String, _ snapshot: Snapshot) -> Bool {
        snapshot.taskSet(ofService: serviceID).contains {
            $0.slot == slot && $0.nodeID == node && $0.hasHadProcess
                && ($0.status.state.isOnNode || $0.createdAt >= time)
        }
    }
}

extension ClusterVolume {
    /// The last choice of `volume replace` about this data.
    fileprivate var lastReplacement: VolumeReplacement? { replacements?.last { !$0.resolvesFirstStart } }

    /// Whether it is known to have data. The only file of a directory that no task has used may be a `.gitkeep`.
    fileprivate var hasData: Bool {
        state == .present && isReleased != true && (uses != nil || !volume.isFolder && volume.size ?? 0 > 0)
    }

    /// Whether a service of the stack has made that use. An external volume lacks the stack's label, so the slot's name counts too.
    fileprivate func isUsed(by use: Use, in stack: String, _ snapshot: Snapshot) -> Bool {
        if let service = snapshot.get(Service.self, use.serviceID) { return service.spec.stack == stack }
        let isNamed = { (stack: String) in use.slot.hasPrefix(bytes: stack.lowercased() + "_") }
        let label = volume.labels?[StackLabel.name]
        return label == stack || isNamed(stack) && label.map(isNamed) != true
    }

    /// Whether a user has left its data behind, or a database runs on a copy of it.
    fileprivate func isReplaced(_ snapshot: Snapshot) -> Bool {
        guard let choice = lastReplacement else { return false }
        return !choice.copies
            || snapshot.contains(ClusterVolume.self) {
                $0.uses != nil && [$0.volume.name, $0.volume.shortName].contains(choice.next)
            }
    }
}
