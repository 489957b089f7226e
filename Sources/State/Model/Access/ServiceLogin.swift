public import Platform

/// The login at the registry of a service's image, for nodes that must pull the image themselves. It is removed with
/// the service, and the API never shows it.
public struct ServiceLogin: ClusterObject {
    public static let table = "service-login"
    private static let filePrefix = "login."

    /// The service's ID.
    public var id: String
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    /// JSON, as Docker's clients send it (`RegistryCredentials`).
    public var credentials: Base64Bytes

    public var name: String? { nil }

    public init(serviceID: String, credentials: [UInt8], at now: Timestamp) {
        id = serviceID
        createdAt = now
        updatedAt = now
        self.credentials = Base64Bytes(credentials)
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case version = "Version"
        case createdAt = "CreatedAt"
        case updatedAt = "UpdatedAt"
        case credentials = "Credentials"
    }

    // MARK: On its way to nodes

    /// Its name among assigned files, a new one after each change (`AssignedFile`).
    public var fileID: String { "\(Self.filePrefix)\(id).\(version.index)" }

    /// How the IDs of a service's login begin on nodes.
    public static func filePrefix(of serviceID: String) -> String { "\(filePrefix)\(serviceID)." }

    /// The service that a file is the login of; nil for secrets and configs.
    public static func serviceID(ofFile id: String) -> String? {
        guard id.hasPrefix(filePrefix) else { return nil }
        return id.dropFirst(filePrefix.count).split(byte: ".").first.map(String.init)
    }
}
