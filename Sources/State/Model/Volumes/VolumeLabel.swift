import Platform

/// The labels that volumes get from services, and that nodes report.
/// Rules for the labels of volumes.
public enum VolumeLabel {
    /// The value of `Label.outdated` for a volume that was filled from another version of the project, and is not updated.
    package static let wholeSeed = "."

    /// Bytes of the labels of one volume in a report, which has up to `VolumeReport.limit` volumes.
    private static let reportedBytes = 1_024

    /// Whether only the node may set the label. Such labels decide which task gets an anonymous volume.
    public static func isReserved(_ key: String) -> Bool {
        key.hasPrefix(bytes: Label.volumeNotes.prefix) || key.hasPrefix(bytes: "com.docker.volume.")
    }

    /// The shortest labels that fit into a report, without reserved ones.
    ///
    /// - Parameter required: labels that are added in any case, and replace others of the same key.
    public static func reported(_ labels: [String: String], with required: [String: String] = [:]) -> [String: String] {
        let size = { (label: (key: String, value: String)) in #""\#(label.key)":"\#(label.value)","#.utf8.count }
        var result = required
        if let value = labels[Label.outdated.name], value.utf8.count <= reportedBytes / 2 {
            result[Label.outdated.name] = value
        }
        var room = reportedBytes - result.map(size).reduce(0, +)
        for label in labels.sorted(by: { (size($0), $0.key) < (size($1), $1.key) }) where result[label.key] == nil {
            // A control character takes six bytes in JSON.
            guard size(label) <= room, !isReserved(label.key),
                !(label.key + label.value).utf8.contains(where: { $0 < 0x20 })
            else { continue }
            result[label.key] = label.value
            room -= size(label)
        }
        return result
    }
}

extension ClusterTask {
    /// The team that must own the volume of a mount; nil if any volume may be mounted.
    ///
    /// - Parameter mount: of the task's spec; nil for a volume that the image declares.
    public func team(mounting mount: Mount?) -> Team? {
        volumeLimit.flatMap { mount.map($0.covers) ?? true ? $0.team : nil }
    }

    /// The labels of a volume that the task creates: those of its service and of the mount. A team's mount cannot replace the team's labels.
    ///
    /// - Parameter mount: as for `team(mounting:)`.
    public func labels(ofNewVolume mount: Mount?) -> [String: String] {
        let inherited = (labels ?? [:]).filter {
            !$0.key.hasPrefix(bytes: Label.namespace) && $0.key != StackLabel.image
        }
        let own = mount?.volumeOptions?.labels ?? [:]
        guard let team = team(mounting: mount) else { return VolumeLabel.reported(inherited, with: own) }
        return VolumeLabel.reported(inherited.merging(own) { $1 }, with: team.labels)
    }
}
