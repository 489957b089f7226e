import DockerAPI
public import HTTP
package import Model
package import Planning
package import Platform
package import Store

/// The Engine API's routes over the cluster's state; served by the leader.
public struct ClusterAPI: Sendable {
    package let store: Store
    package let proposer: any Proposer
    package let operations: any ClusterOperations
    package let now: @Sendable () -> Timestamp
    package var clock: any TimeSource = SystemTime()
    /// Nil where no node can be asked.
    package var nodeClient: NodeClient?
    /// Answers `POST /cluster/services/plan` as for a client, with a lookup of the image. Nil where there are no images.
    package var planWithImage: HTTPHandler?
    /// The features of the present term. They have no loops while there is none.
    package var features: @Sendable () -> [any LeaderFeature]
    /// The name of the caller of the present request, for the events of its changes.
    var author: String?

    /// Gives the client for requests to a node, by the node's ID and its name for messages.
    public typealias NodeClient = @Sendable (_ nodeID: String, _ name: String) -> HTTPClient

    package init(
        store: Store, proposer: any Proposer, operations: any ClusterOperations,
        features: @escaping @Sendable () -> [any LeaderFeature],
        now: @escaping @Sendable () -> Timestamp = { WallClock.now() }
    ) {
        self.store = store
        self.proposer = proposer
        self.operations = operations
        self.features = features
        self.now = now
    }

    /// The feature of this type in the present term.
    package func feature<Feature: LeaderFeature>(_ type: Feature.Type) -> Feature {
        for case let feature as Feature in features() { return feature }
        preconditionFailure("\(type) has a handler, and is not among the features")
    }

    /// The rules for writes of services by a caller.
    ///
    /// - Parameter takesRoutes: see `RouteRules.takesRoutes`.
    func rules(_ view: AccessView, takesRoutes: Bool = false) -> ServiceRules {
        ServiceRules(view: view, features: features(), takesRoutes: takesRoutes)
    }

    /// Answers requests that a manager has admitted.
    public func router() -> Router { LeaderRoutes(with: features()).router(over: self) }

    package var snapshot: Snapshot { store.snapshot }

    /// The state as the caller of a request sees it.
    package func view(for request: HTTPRequest) throws -> AccessView { try AccessView(store.snapshot, for: request) }

    /// Writes, and puts into words what keeps them from being written.
    @discardableResult
    package func update<Value>(_ body: (inout Transaction) throws -> Value) async throws -> Value {
        do {
            return try await store.update(through: proposer, at: now()) { transaction in
                transaction.author = author
                return try body(&transaction)
            }.value
        } catch let error as StoreError {
            throw Self.describe(error)
        }
    }

    private static func describe(_ error: StoreError) -> HTTPError {
        guard error.code == .conflict, let conflict = error.conflict else {
            return HTTPError(.internalServerError, error.description)
        }
        if conflict.reason == .nameTaken, let name = conflict.name {
            return HTTPError(
                .conflict,
                "rpc error: code = AlreadyExists desc = name conflicts with an existing object: \(conflict.table) \(name) "
                    + "already exists")
        }
        return outOfSequence
    }

    private static let outOfSequence = HTTPError(
        .internalServerError, "rpc error: code = Unknown desc = update out of sequence",
        reason: ErrorReason.outOfSequence)

    /// The version that a write says it saw.
    func seenVersion(_ request: HTTPRequest) throws -> UInt64 {
        guard let text = request.query["version"], let version = UInt64(text) else {
            throw HTTPError(
                .badRequest, "invalid version: the query parameter 'version' must be the Version.Index of the object")
        }
        return version
    }

    package func check(_ object: some ClusterObject, isAt seen: UInt64) throws {
        guard object.version.index == seen else {
            throw Self.outOfSequence
        }
    }

    /// Checks that the specification has not changed. Changes by managers to the rest of the object do not matter.
    func check(_ object: some SpecifiedObject, isAt seen: UInt64) throws {
        guard object.hasSameSpec(asAt: seen) else { throw Self.outOfSequence }
    }
}

extension ClusterAPI {
    /// The client for requests to a node; nil unless the node is ready.
    package func client(of node: Node) -> HTTPClient? {
        guard node.status.state == .ready else { return nil }
        return nodeClient?(node.id, node.description.hostname)
    }
}
