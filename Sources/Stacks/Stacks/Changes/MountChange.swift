import APIClient
import Compose
import Model

/// The first of two updates of a service whose data changes its place together with that of a service which is written earlier.
///
/// The managers stop all writers of a place, and copy it once. A service that got its new mounts only in its turn, after its dependencies,
/// would go on writing to the previous place until then.
struct MountChange {
    /// The current settings of the service, with the new sources of these mounts.
    let spec: ServiceSpec
    private let sources: [String]

    /// Nil if `later` can wait for its turn.
    ///
    /// - Parameters:
    ///   - current: the settings that the service of `later` has now.
    ///   - isMigration: whether others await it as completed.
    init?(
        of later: StackChanges.ServiceChange, from current: ServiceSpec, before first: StackChanges.ServiceChange,
        isMigration: Bool = false
    ) {
        // An update would run these again.
        guard !current.isJob || current.waitsForTrigger, current.group?.role != .before,
            later.existing?.hasEnded != true
        else { return nil }
        let changing = Set(Self.places(of: first.spec)).symmetricDifference(Self.places(of: first.existing?.spec))
        var spec = current
        var sources: [String] = []
        for (index, old) in (current.taskTemplate.containerSpec?.mounts ?? []).enumerated() {
            guard old.readOnly != true, old.type == .bind || old.type ?? .volume == .volume,
                let new = later.spec.taskTemplate.containerSpec?.mounts?.first(where: { $0.target == old.target }),
                let source = Self.place(of: new), source != Self.place(of: old),
                changing.contains(where: { place in
                    place == source || Self.place(of: old).map { FolderPath.overlap($0, place) } == true
                })
            else { continue }
            spec.taskTemplate.containerSpec?.mounts?[index] = new
            sources.append(source)
        }
        guard !sources.isEmpty else { return nil }
        // The new place may be empty, and the previous version of a program must not initialize it.
        if later.spec.pinnedImage.familiarName != current.pinnedImage.familiarName { spec.isStopped = true }
        // A one-time service that still runs must not begin again with its previous definition.
        if isMigration || current.isNeverRestarted && !current.isJob { spec.isStopped = true }
        self.spec = spec
        self.sources = sources
    }

    /// The line in the progress of a deployment.
    var text: String {
        "service \(spec.name ?? "") \(spec.isStopped ? "stops until it can start with" : "changes to") "
            + sources.joined(separator: ", ")
    }

    private static func places(of spec: ServiceSpec?) -> [String] {
        spec?.taskTemplate.containerSpec?.mounts?.compactMap(place) ?? []
    }

    private static func place(of mount: Mount) -> String? { mount.localVolumeName ?? mount.folder }
}
