public import Model

/// A file system inside the container that is not the image's. Part of `ContainerRecord`, so a field that is added must be optional.
public struct ContainerMount: Codable, Sendable, Equatable {
    /// Where a mount was asked for. It is shown there again.
    public enum Origin: String, Codable, Sendable {
        /// `--volume SOURCE:TARGET`.
        case bind
        /// `--mount`.
        case mount
        /// `--tmpfs`.
        case tmpfs
        /// `--volume TARGET`, an anonymous volume.
        case anonymous
        /// `VOLUME` of the image.
        case image
        /// `--volumes-from`.
        case otherContainer
    }

    /// `bind`, `volume`, `tmpfs` or another type of the Engine API.
    public var type: String
    /// The path on the host, or the volume's name.
    public var source: String?
    public var target: String
    public var isReadOnly: Bool
    /// For `tmpfs`.
    public var sizeBytes: Int64?
    /// For `tmpfs`: permission bits.
    public var mode: UInt32?

    /// Nil for a service's mount.
    public var origin: Origin?
    /// The options behind the last colon of `--volume`.
    public var modeText: String?
    /// For `bind`: `rprivate` (the default), `private`, `rshared`, `shared`, `rslave` or `slave`.
    public var propagation: String?
    /// For `bind`: leaves out what is mounted below the source.
    public var isNonRecursive: Bool?
    /// For `bind`: what is mounted below the source stays writable although it is read-only.
    public var keepsSubmountsWritable: Bool?
    /// For `bind`: fails rather than leave something below it writable.
    public var mustBeReadOnlyBelow: Bool?
    /// For `bind`: makes a missing source a directory when the container starts.
    public var createsSource: Bool?
    /// For `tmpfs`: further options of mount(8).
    public var tmpfsOptions: [String]?
    /// For `volume`; nil takes all defaults.
    public var volume: VolumeUse?
    /// A volume or folder whose files are copied here before the first start, if the source is empty.
    public var copiedFrom: String?
    /// True if the container is refused when other files in the source prevent that copy.
    public var requiresCopy: Bool?
    /// For `image`.
    public var image: ImageUse?

    public init(
        type: String, source: String? = nil, target: String, isReadOnly: Bool = false, sizeBytes: Int64? = nil,
        mode: UInt32? = nil
    ) {
        self.type = type
        self.source = source
        self.target = target
        self.isReadOnly = isReadOnly
        self.sizeBytes = sizeBytes
        self.mode = mode
    }

    /// The volume's name, if it is one.
    public var volumeName: String? { type == "volume" ? source : nil }
}

/// The part of an image that a container mounts.
public struct ImageUse: Codable, Sendable, Equatable {
    /// A file or directory at the top of the image's only layer.
    public var subpath: String
    /// The image's ID, known once the container is created.
    public var id: String?
    /// Where the part is on the host, known once the container is created.
    public var path: String?

    public init(subpath: String) { self.subpath = subpath }
}

/// How a container uses a volume, and how the volume is made if it does not exist.
public struct VolumeUse: Codable, Sendable, Equatable {
    /// Nil takes that of the volume that exists, or `local`.
    public var driver: String?
    public var driverOptions: [String: String]?
    public var labels: [String: String]?
    /// The container is created only if the volume is a plain folder with this team's labels; nil accepts any volume.
    public var team: Team?
    /// Leaves an empty volume empty.
    public var skipsImageContent: Bool?
    /// A directory or file in the volume that is mounted instead of the whole.
    public var subpath: String?
    /// What a new volume begins with.
    public var seed: VolumeSeed?
    /// The layer of the seed's image, known once the container is created.
    public var seedLayer: ImageUse?
    /// Made for this container, and removed with it on request.
    public var isAnonymous: Bool?
    /// Where the volume is on the host: known once the container has been started or the volume is a plain folder.
    public var path: String?

    public init() {}
}

extension ContainerSpecification {
    /// Before API 1.44, `--mount` made only the source itself read-only.
    mutating func keepSubmountsWritable() {
        for place in mounts.indices where mounts[place].type == "bind" && mounts[place].origin == .mount {
            mounts[place].keepsSubmountsWritable = true
        }
    }
}
