import Platform

/// A volume as `GET /volumes` shows it (Engine API `Volume`).
struct EngineVolume: Encodable {
    struct Usage: Encodable {
        /// Bytes; -1 is unknown.
        var size: Int64
        /// Containers that have it.
        var references: Int
        enum CodingKeys: String, CodingKey {
            case size = "Size"
            case references = "RefCount"
        }
    }

    var name: String
    var driver: String
    var mountpoint: String
    var createdAt: Timestamp?
    var labels: [String: String]
    var options: [String: String]
    var scope = "local"
    var usage: Usage?

    enum CodingKeys: String, CodingKey {
        case name = "Name"
        case driver = "Driver"
        case mountpoint = "Mountpoint"
        case createdAt = "CreatedAt"
        case labels = "Labels"
        case options = "Options"
        case scope = "Scope"
        case usage = "UsageData"
    }

    init(_ volume: Volume, mountpoint: String) {
        name = volume.name
        driver = volume.driver
        self.mountpoint = mountpoint
        createdAt = volume.createdAt
        labels = volume.labels
        options = volume.options
    }
}

/// The body of `POST /volumes/create`.
struct VolumeRequest: Decodable {
    var name: String?
    var driver: String?
    var options: [String: String]?
    var labels: [String: String]?
    var clusterSpecification: ContainerRequest.Nothing?

    enum CodingKeys: String, CodingKey {
        case name = "Name"
        case driver = "Driver"
        case options = "DriverOpts"
        case labels = "Labels"
        case clusterSpecification = "ClusterVolumeSpec"
    }
}
