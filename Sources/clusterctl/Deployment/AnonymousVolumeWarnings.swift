import APIClient
import Model
import Platform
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
            $0.hasOneSlot && $0.labels?[Label.lostNode.name] != "replace"
                && !ServiceProgram($0).isDatabaseClient
        }
        guard !singles.isEmpty else { return }
        let volumes = await volumes(session)
        // The label would also give up the named volumes and folders of a service, which keep it on its node in any case.
        let names = singles.filter { spec in
            let own = bound(to: spec, among: volumes)
            return !own.isEmpty && own.allSatisfy { isAnonymous($0, in: spec) }
        }.compactMap(\.name)
        guard !names.isEmpty else { return }
        session.console.warn(of: [
            "anonymous volumes keep these services on their nodes: \(names.joined(separator: ", ")). Name the volumes in the file if "
                + "the data matters, or set the label martlet.placement.lost-node=replace if it does not"
        ])
    }

    /// Names the services with data whose new image has declared a volume at another path, as PostgreSQL 18 does, unless the data
    /// was copied there.
    ///
    /// - Parameter before: the volumes before the deployment.
    static func warnOfNewVolumes(_ changes: StackChanges, before: [VolumeSummary], _ session: Session) async {
        let updated = changes.services.filter { $0.existing != nil && !bound(to: $0.spec, among: before).isEmpty }
        guard !updated.isEmpty else { return }
        let volumes = await volumes(session).filter { volume in !before.contains { $0.name == volume.name } }
        let copies = volumes.filter { volume in before.contains { $0.isCopied(toAnonymous: volume.name) } }
        for spec in updated.map(\.spec)
        where anonymous(of: spec, among: volumes) != nil && anonymous(of: spec, among: copies) == nil {
            session.console.warn(of: [
                "\(spec.name ?? "") got a new, empty anonymous volume. If its program now keeps its data there, "
                    + "it has started without the old data. 'clusterctl data \(spec.stack ?? "")' shows the paths, "
                    + "and 'clusterctl stack rollback \(spec.stack ?? "")' rolls back"
            ])
        }
    }

    private static func created(by changes: StackChanges) -> [ServiceSpec] {
        changes.services.filter { $0.existing == nil }.map(\.spec)
    }

    /// Empty if the caller may not list volumes.
    static func volumes(_ session: Session) async -> [VolumeSummary] {
        (try? await session.engine.fetch([VolumeSummary].self, ["cluster", "volumes"])) ?? []
    }

    /// The volumes and folders that the slots of the service are bound to.
    private static func bound(to spec: ServiceSpec, among volumes: [VolumeSummary]) -> [VolumeSummary] {
        let prefix = (spec.name ?? "").lowercased() + "."
        return volumes.filter { $0.slots.contains { $0.after(bytes: prefix).flatMap { Int($0) } != nil } }
    }

    /// The first anonymous volume that a slot of the service is bound to.
    static func anonymous(of spec: ServiceSpec, among volumes: [VolumeSummary]) -> VolumeSummary? {
        bound(to: spec, among: volumes).first { isAnonymous($0, in: spec) }
    }

    /// The name of an anonymous volume has 64 hexadecimal digits.
    private static func isAnonymous(_ volume: VolumeSummary, in spec: ServiceSpec) -> Bool {
        let named = (spec.taskTemplate.containerSpec?.mounts ?? []).compactMap(\.volumeName)
        return !named.contains(volume.name) && volume.name.utf8.count == 64 && volume.name.allSatisfy(\.isHexDigit)
    }
}
