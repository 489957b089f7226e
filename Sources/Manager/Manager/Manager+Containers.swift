public import ControlAPI
import Dispatcher
import DockerAPI
import HTTP
public import Model
import Planning
import Platform
import Store

/// Commands about containers of tasks, wherever these are; for the leader.
extension Manager {
    /// The container that a reference of a docker command means.
    ///
    /// - Parameter tokenID: the token of the caller; nil for one who may do everything.
    /// - Throws: an error that becomes Docker's answer, where there is none, or the caller lacks the right.
    public func container(
        _ reference: String, for access: AccessPolicy.Access, tokenID: String?, byAlias: Bool = true
    ) throws -> TaskContainer {
        try AccessView(store.snapshot, tokenID: tokenID).container(reference, for: access, byAlias: byAlias)
    }

    /// Waits until the node of a container can be asked about it. One that is not known to be lost may be on its way to this leader.
    ///
    /// - Throws: `HTTPError` that says what keeps the node from it.
    public func waitForNode(of container: TaskContainer) async throws {
        let (id, name) = (container.nodeID, container.nodeName)
        let deadline = clock.monotonic + Self.nodeWait
        while true {
            guard let dispatcher else {
                throw HTTPError.notLeading
            }
            if await dispatcher.isConnected(id) { return }
            let isDown = store.snapshot.get(Node.self, id).map { $0.status.state == .down } ?? true
            guard !isDown, clock.monotonic < deadline else {
                throw HTTPError(
                    .serviceUnavailable,
                    "node \(name), which has the container, is "
                        + "\(isDown ? "down" : "not connected to the cluster"). "
                        + "Check clusterd and the network of \(name)")
            }
            try await clock.sleep(for: Self.nodeLook)
        }
    }

    private static let nodeWait: Duration = .seconds(3)
    private static let nodeLook: Duration = .milliseconds(50)

    /// Has a node open a connection for requests about its containers.
    public func callContainers(ofNode nodeID: String) async throws {
        guard let dispatcher else {
            throw HTTPError.notLeading
        }
        try await dispatcher.callContainers(of: nodeID)
    }

    /// Has others find a container that no service has by another name on the cluster's networks. Its own node asks for it.
    ///
    /// - Throws: `HTTPError` 503 on a manager that does not lead.
    public func rename(container id: String, to name: String, onNode nodeID: String) async throws {
        guard dispatcher != nil else { throw HTTPError.notLeading }
        guard ObjectName.isValid(name) else {
            throw HTTPError(.badRequest, "invalid container name: \(name.prefix(80))")
        }
        try await store.update(through: proposer, at: clock.wall) { transaction in
            try AttachmentPlan.rename(id, to: name, onNode: nodeID, in: &transaction)
        }
    }

    /// Returns when the holder of a token may not reach a container any more: the token, its policy or the labels of the service
    /// have changed.
    public func untilUnreachable(
        _ container: TaskContainer, for access: AccessPolicy.Access, tokenID: String
    ) async {
        let (snapshot, feed) = store.watch()
        defer { feed.cancel() }
        let isReachable = { (snapshot: Snapshot) in
            (try? AccessView(snapshot, tokenID: tokenID).container(container.id, for: access)) != nil
        }
        guard isReachable(snapshot) else { return }
        while let events = await feed.nextBatch() {
            let matters = events.contains { event in
                guard case .changes(_, let changes) = event else { return true }
                return changes.contains { $0.table == AccessToken.table || $0.table == Service.table }
            }
            if matters, !isReachable(store.snapshot) { return }
        }
    }
}
