import APIClient
import Model
import Stacks

/// Warns of data in anonymous volumes. The files do not show those that an image declares.
enum AnonymousVolumeWarnings {
    /// The volumes belong to the name of their service, so a renamed database would start empty.
    static func warnOfRenames(_ changes: StackChanges, _ session: Session) async {
        guard !changes.leftOver.isEmpty else { return }
        let volumes = await volumes(session)
        for old in changes.leftOver {
            let image = old.spec.pinnedImage.familiarName
            guard let new = created(by: changes).first(where: { $0.pinnedImage.familiarName == image }),
                let volume = anonymous(of: old.spec, among: volumes)
            else { continue }
            session.console.warn(of: [
                "\(old.name ?? "") has data in \(volume.text), which the new service \(new.name ?? "") does not get. "
                    + "To keep using it, mount it by that name as an external volume"
            ])
        }
    }

    /// Names the new services that such volumes keep on their node. Their plan could not know that before a node had read the image.
    static func warnOfBindings(_ changes: StackChanges, _ session: Session) async {
        let singles = created(by: changes).filter {
            $0.hasOneSlot && $0.labels?["martlet.placement.lost-node"] != "replace"
        }
        guard !singles.isEmpty else { return }
        let volumes = await volumes(session)
        let names = singles.filter { anonymous(of: $0, among: volumes) != nil }.compactMap(\.name)
        guard !names.isEmpty else { return }
        session.console.warn(of: [
            "anonymous volumes keep these services on their nodes: \(names.joined(separator: ", ")). Name the volumes in the file if "
                + "the data matters, or set the label martlet.placement.lost-node=replace if it does not"
        ])
    }

    private static func created(by changes: StackChanges) -> [ServiceSpec] {
        changes.services.filter { $0.existing == nil }.map(\.spec)
    }

    /// None if the managers are of an earlier version, or the caller may not list volumes.
    private static func volumes(_ session: Session) async -> [VolumeSummary] {
        (try? await session.engine.fetch([VolumeSummary].self, ["cluster", "volumes"])) ?? []
    }

    /// An anonymous volume that the first slot of the service is bound to. Its name has 64 hexadecimal digits.
    private static func anonymous(of spec: ServiceSpec, among volumes: [VolumeSummary]) -> VolumeSummary? {
        let slot = "\((spec.name ?? "").lowercased()).1"
        let named = (spec.taskTemplate.containerSpec?.mounts ?? []).compactMap(\.volumeName)
        return volumes.first {
            $0.slots.contains(slot) && !named.contains($0.name) && $0.name.utf8.count == 64
                && $0.name.allSatisfy(\.isHexDigit)
        }
    }
}
