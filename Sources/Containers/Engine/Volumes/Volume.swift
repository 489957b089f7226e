import DockerAPI
public import Model
public import Platform

/// A volume of this node: data that outlives containers.
public struct Volume: Codable, Sendable, Equatable {
    /// Marks volumes that were made without a name (Engine API 1.42).
    public static let anonymousLabel = NodeVolume.anonymousLabel

    public var name: String
    /// `local`, or the name of a `VolumeDriver` or a plugin.
    public var driver = "local"
    public var options: [String: String] = [:]
    public var labels: [String: String] = [:]
    /// Set by `VolumeStore`; zero if it is not known.
    public var createdAt: Timestamp
    /// For the driver `martlet`: the ID that its data has on all nodes.
    public var lineage: String?
    /// The ID of the `VolumeOperation` that brought it here. A restore in place sets its ID with a suffix.
    public var arrivedBy: String?
    /// For a volume that a restore on another node has set aside: the labels that an undo gives back to it.
    public var previousLabels: [String: String]?

    public init(name: String, createdAt: Timestamp = .zero) {
        self.name = name
        self.createdAt = createdAt
    }

    var isLocal: Bool { driver == "local" }
    /// Whether its data is a folder on a disk of this node.
    var isOnNode: Bool { isLocal && options.isEmpty || lineage != nil }
    public var setAside: NodeVolume.SetAside? { labels[Label.setAside.name].flatMap(NodeVolume.SetAside.init) }
    /// Whether it was created without a name.
    public var isAnonymous: Bool { labels[Self.anonymousLabel] != nil }
    /// The owner of an anonymous volume that passes from one container to the next.
    public var owner: String? { isAnonymous ? labels[Label.volumeOwner.name] : nil }
    /// The path at which the containers of that owner mount it.
    public var ownerTarget: String? { owner == nil ? nil : labels[Label.volumeTarget.name] }

    /// The description of a second volume with the same data. It keeps its team, and belongs to no slot or stack.
    public func independent(named name: String) -> Volume {
        var volume = self
        (volume.name, volume.arrivedBy) = (name, nil)
        volume.labels = labels.filter {
            !VolumeLabel.isReserved($0.key) && ![StackLabel.name, Label.outdated.name].contains($0.key)
        }
        return volume
    }

    /// Checks a name by Docker's rule for the local driver.
    package static func check(name: String) throws(EngineError) {
        let shown = name.prefix(200)
        guard name.utf8.count > 1 else {
            throw EngineError(
                .invalid,
                "create \(shown): volume name is too short, names should be at least two alphanumeric characters")
        }
        guard name.utf8.count <= 255 else {
            throw EngineError(.invalid, "create \(shown)...: a volume name has at most 255 characters")
        }
        guard ObjectName.isValid(name) else {
            throw EngineError(
                .invalid,
                "create \(shown): \"\(shown)\" includes invalid characters for a local volume name, only "
                    + "\"[a-zA-Z0-9][a-zA-Z0-9_.-]\" are allowed. If you intended to pass a host directory, use absolute path"
            )
        }
    }
}
