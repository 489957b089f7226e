import APIClient
import Compose
import Model
import Platform
import Stacks

/// A request to fill anonymous volumes from the image again. Nodes carry it out when the next task of a service starts.
struct VolumeRenewal {
    static let option = Syntax.Option.flag(
        "renew-anon-volumes", short: "V",
        "Fill anonymous volumes from the image again, except database volumes and volumes for which the image has no files"
    )

    private let id = Identifier.randomHex(bytes: 8)

    /// Nil without the option.
    init?(_ arguments: Arguments, _ session: Session) {
        guard arguments.flag(Self.option.name) else { return nil }
        session.console.line(
            "Anonymous volumes get the image's files, unless it has none for them or runs a database. "
                + "Their current files are kept in volumes named ID.old-DATE")
    }

    /// Adds the request to a service, which replaces its tasks. A job gets new volumes for each run in any case.
    func apply(to spec: inout ServiceSpec) {
        let program = ServiceProgram(spec)
        guard !program.isDatabase, !program.namesServer, !spec.isJob else { return }
        spec.renewal = id
    }

    /// Adds the request to the services that are known to have anonymous volumes, and leaves the tasks of the others
    /// alone.
    func apply(to stack: inout Stack, _ session: Session) async {
        let volumes = await AnonymousVolumeWarnings.volumes(session)
        for (index, service) in stack.services.enumerated() {
            let mounts = service.spec.taskTemplate.containerSpec?.mounts ?? []
            let prefix = service.name.lowercased() + "."
            if mounts.contains(where: { $0.type ?? .volume == .volume && $0.volumeName == nil })
                || AnonymousVolumeWarnings.anonymous(of: service.spec, among: volumes) != nil
                || volumes.contains(where: { $0.labels?[Label.outdated.name]?.hasPrefix(bytes: prefix) == true })
            {
                apply(to: &stack.services[index].spec)
            }
        }
    }
}
