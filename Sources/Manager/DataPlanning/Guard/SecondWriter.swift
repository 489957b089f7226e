import Model
import Planning
import Platform
import Store

/// Finds a service that would run the same database on the files of another one. Two containers do not see each other's processes, so
/// the lock files of databases do not stop that. Pure.
///
/// Only a change that creates the conflict is refused: services that share a place already go on, and can be updated.
enum SecondWriter {
    /// - Throws: `Refusal` that names the mount.
    static func check(_ service: Service, after former: Service?, _ view: AccessView) throws {
        let spec = service.spec
        guard runsForGood(spec) else { return }
        // Scaling between one replica and several creates no conflict with another service.
        var before = former
        if former?.spec.replicas != 0 { before?.spec.mode = spec.mode }
        for mount in written(by: spec) {
            guard let source = source(of: mount), !mount.uses("{{") else { continue }
            let rival = view.snapshot.services(mounting: source).first { other in
                other.id != service.id && collides(service, with: other, on: source, view.snapshot)
                    && before.map { collides($0, with: other, on: source, view.snapshot) } != true
            }
            let message =
                rival.map { refusal(of: spec, beside: $0, on: source, view) }
                ?? (hasRivalReplicas(spec, on: mount) && former.map { hasRivalReplicas($0.spec, on: mount) } != true
                    ? refusal(ofReplicasOf: spec, on: source) : nil)
            if let message { try Refusal.naming(.mount(mount.target)) { throw Refusal(.invalid, message) } }
        }
    }

    private static func runsForGood(_ spec: ServiceSpec) -> Bool {
        !spec.isJob && !spec.isOneTimeCommand && !spec.allowsSharedVolumes && spec.group == nil && spec.drillID == nil
    }

    private static func source(of mount: Mount) -> String? {
        mount.boundFolder ?? mount.volumeName ?? mount.writableFolder
    }

    private static func written(by spec: ServiceSpec) -> [Mount] {
        (spec.taskTemplate.containerSpec?.mounts ?? []).filter { $0.readOnly != true }
    }

    /// The writable mounts, without those in which a database server keeps only dumps, archived logs and the like.
    private static func unshared(by spec: ServiceSpec) -> [Mount] {
        let (program, mounts) = (ServiceProgram(spec), written(by: spec))
        let data = mounts.filter { program.keepsDatabase(at: $0.target) }
        if data.contains(where: { program.isServer(writingTo: $0.target) }) { return data }
        return mounts.filter { !program.isDatabase || data.contains($0) || !ServiceProgram.hasAuxiliaryName($0.target) }
    }

    /// A stopped service counts, because nothing would refuse its start.
    private static func collides(_ service: Service, with other: Service, on source: String, _ snapshot: Snapshot)
        -> Bool
    {
        let (own, theirs) = (service.spec, other.spec)
        let isOnSource = { (mount: Mount) in Self.source(of: mount) == source }
        guard runsForGood(own), runsForGood(theirs), let mount = unshared(by: own).first(where: isOnSource),
            let rival = unshared(by: theirs).first(where: {
                isOnSource($0) && $0.volumeOptions?.subpath ?? "" == mount.volumeOptions?.subpath ?? ""
            })
        else { return false }
        let (ours, its) = (ServiceProgram(own), ServiceProgram(theirs))
        // An unknown image at the path of a database is mostly a tool for its backups.
        let areServers =
            ours.isServer(writingTo: mount.target) && its.isServer(writingTo: rival.target)
            && (ours.image == its.image || ours.isDatabase && its.isDatabase)
        let isSameProgram = ours == its
        let isRival: Bool
        if own.stack == nil && theirs.stack == nil {
            isRival = areServers
        } else if own.stack == theirs.stack {
            // Docker's client leaves the old service running when one is renamed in the file. `clusterctl` knows the file, and prunes it.
            let variables = [own, theirs].map { Set($0.taskTemplate.containerSpec?.env ?? []) }
            let isRenamed = !own.hasStackNotes && isSameProgram && own.replicas == 1 && variables[0] == variables[1]
            isRival =
                own.replicas != 0 && theirs.replicas != 0
                && (areServers && ours.keepsDatabase(at: mount.target) && its.keepsDatabase(at: rival.target)
                    || isRenamed && mount.target == rival.target)
        } else {
            // Stacks share a named volume on purpose, unless one is the other under a second name.
            isRival =
                areServers || isSameProgram && (NodeVolume.isFolder(source) || own.nameInStack == theirs.nameInStack)
        }
        return isRival && meet(service, other, at: mount, source, snapshot)
    }

    /// Whether both would have the same files: the place is data, on a node that can run both, or on a share.
    private static func meet(
        _ service: Service, _ other: Service, at mount: Mount, _ source: String, _ snapshot: Snapshot
    ) -> Bool {
        let records = snapshot.volumes(named: source).filter { $0.isReleased != true }
        let keepsDatabase = ServiceProgram(service.spec).keepsDatabase(at: mount.target)
        if records.contains(where: { $0.volume.folderKind == .shared })
            || mount.mounting != nil && mount.boundFolder == nil
        {
            return keepsDatabase || service.spec.stack == other.spec.stack
        }
        // Before a node has looked, the path may be a socket or a file of settings.
        let isData = mount.boundFolder != nil || records.contains { $0.volume.folderKind?.isData == true }
        guard !NodeVolume.isFolder(source) || isData || keepsDatabase && !snapshot.isKnownAsNoData(source)
        else { return false }
        let homes = records.filter { $0.slots.contains { snapshot.service(ofSlot: $0)?.id == other.id } }.map(\.nodeID)
        return snapshot.contains(Node.self) { node in
            service.fits(on: node)
                && (homes.isEmpty ? other.fits(on: node) : homes.contains(node.id))
        }
    }

    /// Whether two replicas of a database could run on one node.
    private static func hasRivalReplicas(_ spec: ServiceSpec, on mount: Mount) -> Bool {
        let program = ServiceProgram(spec)
        return runsForGood(spec) && spec.replicas ?? 0 > 1 && spec.taskTemplate.placement?.maxReplicas != 1
            && written(by: spec).contains(mount) && program.keepsDatabase(at: mount.target)
            && program.isServer(writingTo: mount.target)
    }

    private static func refusal(of spec: ServiceSpec, beside other: Service, on source: String, _ view: AccessView)
        -> String
    {
        let place = "the \(NodeVolume.isFolder(source) ? "directory" : "volume") \(source)"
        let isShown = view.shows(other)
        var meant = "Give it its own volume or directory"
        if let stack = other.spec.stack, isShown, spec.stack != nil {
            meant =
                stack == spec.stack
                ? "If the service was renamed, deploy with --prune. Otherwise give it its own volume or directory"
                : "If this is the stack \(stack), deploy it under that name: 'clusterctl stack deploy \(stack)'. A second copy needs its own volume or directory"
        }
        return
            "\(spec.name ?? "") and \(isShown ? other.name ?? "" : "another service") would run the same "
            + "program on \(place), which corrupts a database. \(meant). "
            + "If both are meant to write there, set the label \(Label.shareVolumes)=true"
    }

    private static func refusal(ofReplicasOf spec: ServiceSpec, on source: String) -> String {
        "two replicas of \(spec.name ?? "") on one node would run two servers on \(source), which corrupts the "
            + "database. Put {{.Task.Slot}} into that name, or allow one replica for each node. "
            + "If the program allows several servers, set the label \(Label.shareVolumes)=true"
    }
}
