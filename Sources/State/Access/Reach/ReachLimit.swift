public import DockerAPI
public import HTTP
import Platform

/// Keeps a caller without `admin` from reaching the node. The gate puts the limit into the request, because only the handler knows the
/// container as it will run, and the handler may be on another node.
public struct ReachLimit: Sendable {
    /// The header that carries the limit. Its value says what the caller lacks, such as `token ci lacks admin of container`.
    public static let field = "X-Martlet-Reach-Limit"

    /// The header that carries `isolation`, as its labels.
    public static let isolationField = "X-Martlet-Isolation"
    /// The header that carries the names and IDs of the networks that a caller may read, behind the word `only`. Absent for all.
    public static let networksField = "X-Martlet-Networks"
    /// For callers that may reach the node, and for tasks, which the leader has checked.
    public static let unlimited = ReachLimit(lack: nil, isolation: Isolation())

    private let lack: String?
    /// The isolation that the caller's token requires.
    public let isolation: Isolation
    /// The images that a build may use and name.
    public private(set) var images = ImageLimit.unlimited

    /// Nil for a caller who may read all networks.
    private var networks: Set<String>?

    private init(lack: String?, isolation: Isolation) { (self.lack, self.isolation) = (lack, isolation) }

    /// The limit of a request that has passed the gate.
    public init(_ request: HTTPRequest) {
        var labels: [String: String] = [:]
        for word in request.headers[Self.isolationField]?.words ?? [] {
            let (key, value) = word.cut(byte: "=")
            labels[String(key)] = value.map(String.init)
        }
        self.init(lack: request.headers[Self.field], isolation: Isolation(labels: labels))
        images = ImageLimit(request.headers)
        networks = request.headers[Self.networksField].map { Set($0.words.dropFirst().map(String.init)) }
    }

    /// A text that differs between the tokens that are limited; nil for a caller who may reach the node.
    public var limitedCaller: String? { lack }

    /// Refuses a network that the caller may not read. `check` decides about the node's own and those of containers.
    ///
    /// - Throws: `HTTPError` 404, as for a network that does not exist.
    public func check(network mode: String?) throws(HTTPError) {
        guard let networks, let mode, !["", "default", "bridge", "none", "host"].contains(mode),
            !mode.hasPrefix(bytes: "container:"), !networks.contains(mode)
        else { return }
        throw HTTPError(.notFound, "network \(mode.prefix(200)) not found")
    }

    /// Refuses any reach if the caller is limited.
    ///
    /// - Throws: `HTTPError` 403 that names the first way to the node.
    public func check(_ reach: [NodeReach]) throws(HTTPError) {
        guard let lack, let first = reach.first else { return }
        throw HTTPError(.forbidden, "Permission denied: \(lack), which is needed for \(first)")
    }
}
