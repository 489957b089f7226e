import Model
import Planning
import Store

extension DataGuard {
    /// The warnings for the new sources of a global service or a job. No record lists their mounts, so `DataChange` copies nothing for them.
    var uncopiedMounts: [String] {
        let spec = service.spec
        guard spec.isGlobal || spec.isJob, spec.labels?[Label.lostNode.name] != "replace" else { return [] }
        return (former?.spec.taskTemplate.containerSpec?.mounts ?? []).compactMap { old -> String? in
            guard old.readOnly != true, let previous = old.localVolumeName ?? old.folder,
                let new = spec.taskTemplate.containerSpec?.mounts?.first(where: { $0.target == old.target }),
                let next = new.volumeName ?? new.folder, next != previous,
                // A replicated service that shares the place takes the data along, or is refused.
                snapshot.volumes(named: previous).flatMap(\.slots).compactMap(snapshot.service(ofSlot:)).allSatisfy(
                    \.spec.isJob)
            else { return nil }
            return
                "\(spec.name ?? "") no longer mounts \(previous) at \(old.target), and starts with the files of \(next). "
                + "Nothing is copied for global services and jobs. Copy the files on each node if you need them"
        }
    }
}
