public import Platform

/// The stack that the images of a repository belong to. Deployers of other stacks can neither read nor replace them.
///
/// It outlives the stack for as long as the images do, so that the stack can be built again.
public struct ImageOwner: ClusterObject {
    /// The body of `POST /cluster/images/owners`.
    public struct Request: Codable, Sendable {
        /// Nil for the one among the caller's stacks that fits each name.
        public var stack: String?
        /// The images that the stack is to own.
        public var names: [String]
        /// The images that are to be shared again.
        public var removed: [String]?

        public init(stack: String?, names: [String], removed: [String]? = nil) {
            self.stack = stack
            self.names = names
            self.removed = removed
        }

        enum CodingKeys: String, CodingKey {
            case stack = "Stack"
            case names = "Names"
            case removed = "Removed"
        }
    }

    public static let table = "image-owner"

    /// The repository, as `PinnedImage.repository` has it. One of the cluster's registry is its path, with a slash in front.
    public var id: String
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    public var stack: String

    public var name: String? { nil }

    public init(of repository: String, stack: String, at now: Timestamp) {
        id = repository
        createdAt = now
        updatedAt = now
        self.stack = stack
    }

    /// Whether a repository is named after a stack, as Compose names the images that it builds: `shop-web` or `shop_web`. In the
    /// cluster's registry, `shop` and `shop/web` count too.
    public static func isNamed(_ repository: String, after stack: String) -> Bool {
        let (name, isPushed) = (stack.lowercased(), repository.hasPrefix(bytes: "/"))
        guard let rest = repository.after(bytes: isPushed ? "/" + name : name) else { return false }
        if isPushed { return ["", "-", "_", "/"].contains(rest.prefix(1)) }
        return ["-", "_"].contains(rest.prefix(1)) && !rest.contains(byte: "/")
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case version = "Version"
        case createdAt = "CreatedAt"
        case updatedAt = "UpdatedAt"
        case stack = "Stack"
    }
}
