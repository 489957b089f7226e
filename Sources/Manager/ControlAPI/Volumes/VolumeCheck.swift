import Model
import Planning
import Store

/// Compares the mounts of a service with the volumes that the nodes have, before a deployment changes anything.
struct VolumeCheck {
    let service: Service
    /// The service before the change; nil for a new one.
    let former: Service?
    let snapshot: Snapshot

    private var spec: ServiceSpec { service.spec }
    private var mounts: [Mount] { spec.taskTemplate.containerSpec?.mounts ?? [] }

    /// The nodes that may run the service and report no volumes.
    private var silentNodes: [Node] {
        snapshot.all(Node.self) { !$0.hasRegistered && !$0.status.hasLeft && service.fits(on: $0) }
    }

    /// - Throws: `Refusal` for an external volume of a stack that no node has, and for changed options of a volume that exists.
    func check() throws {
        try checkNewMounts()
        for mount in mounts where !mount.uses("{{") {
            guard let volume = mount.volumeName, spec.stack != nil else { continue }
            try Refusal.naming(.mount(mount.target)) {
                // Stacks label the volumes that they create.
                if mount.volumeOptions?.labels?[StackLabel.name] == nil {
                    try checkExistence(of: volume)
                } else {
                    try checkOptions(of: volume, mount.mounting)
                }
            }
        }
    }

    /// Checks the mounts of volumes that the service did not have in this form.
    func checkNewMounts() throws {
        let before = former?.spec.taskTemplate.containerSpec?.mounts ?? []
        for mount in mounts where !before.contains(mount) {
            let earlier = before.filter { $0.volumeName != nil && $0.source == mount.source }
            try Refusal.naming(.mount(mount.target)) {
                if let mistake = BackupLabel.mistake(inVolumeLabels: mount.volumeOptions?.labels ?? [:]) {
                    throw Refusal(.invalid, mistake)
                }
                if let name = mount.volumeName, earlier.isEmpty, !snapshot.named(CSIVolume.self, name).isEmpty {
                    throw Refusal(.invalid, "\(name) is a cluster volume. Mount it with type=cluster")
                }
                if mount.hasSnapshots, !earlier.contains(where: \.hasSnapshots) {
                    try checkIsConverted(mount.source ?? "")
                }
            }
        }
    }

    /// Refuses the driver `martlet` for a volume that exists with another one. Its node would refuse every further task.
    private func checkIsConverted(_ volume: String) throws(Refusal) {
        let plain = snapshot.volumes(named: volume).first { record in
            record.state == .present && record.volume.lineage == nil && record.isReleased != true
                && snapshot.read(Node.self, record.nodeID) { service.fits(on: $0) } == true
        }
        guard let plain else { return }
        throw Refusal(
            .invalid,
            "the volume \(volume) exists on \(plain.hostname) with the driver \(plain.volume.driver). Convert it first with "
                + "'clusterctl volume move --driver martlet \(volume) \(plain.hostname)'")
    }

    private func checkExistence(of volume: String) throws(Refusal) {
        guard !snapshot.volumes(named: volume).contains(where: { $0.state == .present }), silentNodes.isEmpty else {
            return
        }
        throw Refusal(
            .invalid,
            "the external volume \(volume) exists on no node. Run 'clusterctl volume create \(volume)' on the node that is to "
                + "keep the data, or remove 'external'")
    }

    private func checkOptions(of volume: String, _ mounting: String?) throws(Refusal) {
        let before = former?.spec.taskTemplate.containerSpec?.mounts?.first { $0.volumeName == volume }
        // A volume that was created by hand may have options which the file never had.
        guard mounting != nil || before?.mounting != nil else { return }
        var hosts = snapshot.volumes(named: volume).filter { record in
            record.state == .present && record.volume.mounting != mounting
                && snapshot.read(Node.self, record.nodeID) { service.fits(on: $0) } == true
        }.map(\.hostname)
        if let before, before.mounting != mounting { hosts += silentNodes.map(\.description.hostname) }
        guard !hosts.isEmpty else { return }
        throw Refusal(
            .invalid,
            "the volume \(volume) exists on \(Self.list(hosts)) with another driver or other driver_opts, and these cannot be "
                + "changed. Give the volume another name, or remove the stack and run 'clusterctl volume rm \(volume)' there"
        )
    }

    /// Warnings about where the service's volumes are.
    ///
    /// - Parameter after: the state once the change is complete, as far as it is known.
    func notes(after: Snapshot) -> [String] {
        let names = Set(mounts.compactMap { $0.uses("{{") ? nil : $0.localVolumeName }).sorted()
        return names.compactMap { note(on: $0, after: after) }
            + [anonymousNote(after: after), overlapNote].compactMap(\.self)
    }

    private var overlapNote: String? {
        guard spec.asksForOverlap, spec.exclusiveVolume == nil, let folder = snapshot.exclusiveFolder(of: service)
        else {
            return nil
        }
        return "updates stop the old task first, because both would write to the directory \(folder). The label "
            + "\(Label.shareVolumes)=true lets both run"
    }

    /// Services that share a volume get the same words, which clients print once.
    private func note(on volume: String, after: Snapshot) -> String? {
        let records = after.volumes(named: volume)
        let users = records.map { ($0.hostname, $0.slots.compactMap(after.service(usingSlot:)).map(\.spec)) }
        let shares = { (user: ServiceSpec) in
            user.stack != nil && user.stack == spec.stack && user.labels?[Label.replicatedData.name] != "true"
        }
        let ofStack = users.map { host, specs in (host, specs.filter(shares)) }.filter { !$0.1.isEmpty }
        let sharers = ofStack.flatMap(\.1)
        if sharers.contains(where: \.hasOneSlot) || spec.volumeGroup.contains(volume), ofStack.count > 1 {
            return
                "the services that share the volume \(volume) run on \(Self.list(ofStack.map(\.0))), and each node has its own "
                + "data. 'clusterctl volume bind TASK NODE' brings them together"
        }
        if !records.isEmpty, snapshot.volumes(named: volume).contains(where: { $0.volume.mounting != nil }) {
            let hosts = records.filter { $0.volume.mounting != nil }.map(\.hostname)
            let isEverywhere = !snapshot.contains(Node.self) {
                service.fits(on: $0) && !$0.status.hasLeft
                    && !hosts.contains($0.description.hostname)
            }
            return isEverywhere
                ? nil
                : "the volume \(volume) has driver options only on \(Self.list(hosts)). Other nodes create an empty directory"
        }
        if spec.hasOneSlot {
            guard former == nil, snapshot.volumes(named: volume).isEmpty, !silentNodes.isEmpty else { return nil }
            return
                "\(Self.list(silentNodes.map(\.description.hostname))) may have a volume \(volume) already: nodes of an earlier "
                + "version do not report their volumes. Add a constraint if the data is there"
        }
        guard spec.group == nil, spec.replicas != 0, !spec.volumeGroup.contains(volume),
            spec.labels?[Label.replicatedData.name] != "true", !sharers.contains(where: \.hasOneSlot)
        else { return nil }
        return
            "each node has its own volume \(volume). Replicas on different nodes do not share data, and new ones may start empty"
    }

    /// Volumes that the image declares are known once a task has run.
    private func anonymousNote(after: Snapshot) -> String? {
        let hasAny =
            mounts.contains { ($0.type ?? .volume) == .volume && $0.volumeName == nil }
            || !ServiceProgram(spec).isDatabaseClient
                && !after.volumes(ownedBy: after.firstTask(of: service).slotName).isEmpty
        guard hasAny, spec.stack != nil, !spec.isJob, spec.group == nil, !spec.leavesDataBehind else { return nil }
        let name = spec.name ?? service.id
        // Its named data keeps it there in any case, and the label would give that up too.
        if spec.isBoundByAnonymousVolumes, spec.taskTemplate.hasLocalVolume { return nil }
        return spec.isBoundByAnonymousVolumes
            ? "\(name) keeps data in anonymous volumes, so its task stays on its node. Name the volumes in the file if the data "
                + "matters, or set the label \(Label.lostNode)=replace if it does not"
            : "the anonymous volumes of \(name) pass to the next task on the same node, but a task that moves starts with empty ones"
    }

    private static func list(_ hosts: [String]) -> String {
        let sorted = Set(hosts).sorted()
        return sorted.prefix(5).joined(separator: ", ") + (sorted.count > 5 ? " and \(sorted.count - 5) more" : "")
    }
}
