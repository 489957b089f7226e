public import Platform

/// The settings of the cluster for all stacks that git deploys. There is at most one.
public struct GitSettings: ClusterObject {
    public static let table = "git-settings"
    /// The ID of the only one.
    public static let onlyID = "git"

    public var id = GitSettings.onlyID
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    /// A stack without routes gets the host `STACK.DOMAIN`.
    public var domain: String?
    /// The base images that replace the defaults, by language.
    public var baseImages: [String: String] = [:]
    /// The hosts from which managers fetch submodules, beside that of the repository which a stack follows.
    public var submoduleHosts: [String]?

    public var name: String? { nil }

    public init(at now: Timestamp) {
        createdAt = now
        updatedAt = now
    }

    /// The host of a stack; nil without a domain.
    public func host(of stack: String) -> String? {
        domain.map { "\(stack.lowercased().replacing("_", with: "-")).\($0)" }
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case version = "Version"
        case createdAt = "CreatedAt"
        case updatedAt = "UpdatedAt"
        case domain = "Domain"
        case baseImages = "BaseImages"
        case submoduleHosts = "SubmoduleHosts"
    }
}
