public import HTTP
import Model
import Platform

/// Keeps the deployer of single stacks from the images that other stacks own, and from names that are not its stacks' own.
///
/// Names are checked. A whole digest or ID is not, because nobody learns it without access to the image. The gate puts the limit into
/// the request, because a build finds its base images and names later, and perhaps on another node.
public struct ImageLimit: Sendable {
    /// The headers that carry the limit. The gate takes those of clients off.
    public static let fields = (
        own: "X-Martlet-Own-Images", foreign: "X-Martlet-Foreign-Images", stacks: "X-Martlet-Stacks"
    )
    /// The header in which a client names the stack that it builds for. The stack has caches of its own, and gets new names.
    public static let buildingStackField = "X-Martlet-Cache-Scope"
    /// For callers with the right to all images.
    public static let unlimited = ImageLimit(HTTPHeaders())
    /// A shorter beginning of an ID could be guessed.
    private static let shortestID = 12

    /// The keys of repositories.
    private var own: Set<String>
    private let foreign: Set<String>
    /// The caller's stacks; nil without a limit.
    private let stacks: [String]?

    /// - Parameters:
    ///   - own: the repositories of the caller's stacks, as `ImageOwner.id` has them.
    ///   - foreign: those that the caller may not read.
    public init(stacks: [String], own: [String], foreign: [String]) {
        self.stacks = stacks
        self.own = Set(own.map(Self.key))
        self.foreign = Set(foreign.map(Self.key))
    }

    /// The limit of a request that has passed the gate.
    public init(_ headers: HTTPHeaders) {
        let words = { (field: String) in headers[field]?.words.map(String.init) }
        stacks = words(Self.fields.stacks)
        own = Set(words(Self.fields.own) ?? [])
        foreign = Set(words(Self.fields.foreign) ?? [])
    }

    /// The limit after the caller's stacks have got these images.
    public func adding(own names: [String]) -> ImageLimit {
        var limit = self
        limit.own.formUnion(names.map { Self.key(PinnedImage($0).repository) })
        return limit
    }

    /// Replaces the limit in a request.
    public func write(to headers: inout HTTPHeaders) {
        headers[Self.fields.stacks] = stacks?.joined(separator: " ")
        headers[Self.fields.own] = own.isEmpty ? nil : own.joined(separator: " ")
        headers[Self.fields.foreign] = foreign.isEmpty ? nil : foreign.joined(separator: " ")
    }

    /// Whether one of the caller's stacks has the repository of this name.
    public func owns(_ name: String) -> Bool { own.contains(Self.key(PinnedImage(name).repository)) }

    /// Whether the caller may read, run and build on the image of this name.
    public func allowsUse(of name: String) -> Bool {
        let repository = PinnedImage(name).repository
        // Any host may be that of the cluster's registry.
        let (host, path) = repository.cut(byte: "/")
        let pushed = host.contains(byte: ".") || host.contains(byte: ":") || host == "localhost" ? path : nil
        return !foreign.contains(Self.key(repository))
            && !(pushed.map { foreign.contains(Self.key("/" + $0)) } ?? false)
    }

    /// - Throws: `HTTPError` 403 for the image of another stack, or for the beginning of an ID.
    public func checkUse(of name: String) throws(HTTPError) {
        guard stacks != nil else { return }
        let digits = name.after(bytes: "sha256:") ?? name[...]
        if (1..<Self.shortestID).contains(digits.utf8.count), digits.utf8.allSatisfy(\.isLowercaseHexDigit) {
            throw HTTPError(
                .forbidden,
                "Permission denied: the image \(name) may mean any ID with that prefix. Write its tag, or \(Self.shortestID) digits of its ID"
            )
        }
        guard !allowsUse(of: name) else { return }
        throw HTTPError(.forbidden, "Permission denied: the image \(name.prefix(200)) belongs to another stack")
    }

    /// - Throws: `HTTPError` 403 unless the caller may give this name to an image, or take it away.
    public func checkNaming(_ name: String) throws(HTTPError) {
        guard let stacks, !owns(name) else { return }
        let repository = PinnedImage(name).repository
        if allowsUse(of: name), stacks.contains(where: { ImageOwner.isNamed(repository, after: $0) }) { return }
        throw Self.refusal(of: repository, to: stacks.first ?? "STACK", "it is not one of your stacks' images")
    }

    /// The error for a name that a deployer may not give.
    public static func refusal(of repository: String, to stack: String, _ reason: String) -> HTTPError {
        let shown = repository.prefix(200)
        return HTTPError(
            .forbidden,
            "Permission denied: you cannot change the image \(shown), because \(reason). Use a name such as \(stack.lowercased())-app, "
                + "or have an administrator run 'clusterctl stack configure \(stack) --image \(shown)'")
    }

    /// Short, so that thousands of repositories fit into a header.
    private static func key(_ repository: String) -> String { Digest.hex(Digest.sha256(repository).prefix(6)) }
}
