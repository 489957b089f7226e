/// A mount as containers show it (Engine API `MountPoint`).
struct EngineMountPoint: Encodable {
    var type: String
    /// Of a volume.
    var name: String?
    /// The path on the host.
    var source: String
    var destination: String
    /// Of a volume.
    var driver: String?
    /// The options behind the last colon of `--volume`.
    var mode: String
    var isWritable: Bool
    var propagation: String

    enum CodingKeys: String, CodingKey {
        case type = "Type"
        case name = "Name"
        case source = "Source"
        case destination = "Destination"
        case driver = "Driver"
        case mode = "Mode"
        case isWritable = "RW"
        case propagation = "Propagation"
    }

    /// All but those of `--tmpfs`, which Docker shows among the settings only.
    static func all(of specification: ContainerSpecification) -> [EngineMountPoint] {
        specification.mounts.filter { $0.origin != .tmpfs }.map(EngineMountPoint.init)
    }

    private init(_ mount: ContainerMount) {
        type = mount.type
        name = mount.volumeName
        source = (mount.type == "volume" ? mount.volume?.path : mount.source) ?? ""
        destination = mount.target
        driver = mount.type == "volume" ? mount.volume?.driver ?? "local" : nil
        mode = mount.modeText ?? ""
        isWritable = !mount.isReadOnly
        propagation = mount.type == "bind" ? mount.propagation ?? "rprivate" : ""
    }
}
