import Model
import Platform

/// The checks of a mount that is limited to the volumes of a team (`VolumeUse.team`).
extension ContainerMount {
    /// Refuses a name like those of anonymous volumes. They can be computed, so a team could create one before its owner does.
    func checkName() throws(EngineError) {
        guard volume?.team != nil, volume?.isAnonymous != true, let name = volumeName, name.utf8.count == 64,
            name.utf8.allSatisfy("0123456789abcdef".utf8.contains)
        else { return }
        throw EngineError(.invalid, "the name \(name) is reserved for anonymous volumes. Give the volume another name")
    }

    /// Refuses a volume that lacks the team's labels, or whose data is not on the node.
    func check(_ found: Volume) throws(EngineError) {
        guard let team = volume?.team, !(found.isOnNode && team.owns(found.labels)) else { return }
        let (subject, renamed) =
            volume?.isAnonymous == true
            ? ("anonymous volume for \(target)", "service") : ("volume \(found.name)", "volume")
        throw EngineError(
            .conflict,
            "the \(subject) on this node is not a local volume with the label \(team). Give the \(renamed) another name, or "
                + "ask an administrator to remove the volume")
    }
}
