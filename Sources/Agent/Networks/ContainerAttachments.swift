public import Engine
import Model
import Platform

/// Has containers that no service has join the cluster's networks. For each network, a container gets a task whose place it takes
/// (`ContainerAttachment`).
public struct ContainerAttachments: OverlayNetworking {
    private let worker: Worker
    private let session: DispatcherSession
    private let tellName: @Sendable (_ containerID: String, _ name: String) async throws -> Void

    /// - Parameter tellName: tells the managers another name of a container.
    public init(
        worker: Worker, session: DispatcherSession,
        tellName: @escaping @Sendable (_ containerID: String, _ name: String) async throws -> Void
    ) {
        self.worker = worker
        self.session = session
        self.tellName = tellName
    }

    /// Asks the managers for the addresses that it lacks, waits for them, and gives back what it no longer needs.
    public func connect(_ container: OverlayMember) async throws -> OverlayPlace {
        let present = await worker.attachments(of: container.id)
        let missing = container.endpoints.filter { endpoint in !present.contains { $0.isOn(endpoint.network) } }
        let left = present.filter { task in !container.endpoints.contains { task.isOn($0.network) } }
        do {
            try await withThrowingTaskGroup { group in
                for endpoint in missing {
                    group.addTask {
                        let task = try await ask(for: endpoint, container)
                        let known = (task.networksAttachments ?? []).map(\.network.id)
                        // Its user may have called the network by the beginning of its ID.
                        guard !present.contains(where: { $0.isOn(anyOf: known) }) else {
                            throw EngineError(
                                .conflict,
                                "endpoint with name \(container.name) already exists in network \(endpoint.network)")
                        }
                    }
                }
                try await group.waitForAll()
            }
            let place = try await worker.connect(container.sandbox, besides: Set(left.map(\.id)))
            await worker.endAttachments(left.map(\.id))
            return place
        } catch {
            let known = Set(present.map(\.id))
            await worker.endAttachments(
                await worker.attachments(of: container.id).map(\.id).filter { !known.contains($0) })
            throw error
        }
    }

    private func ask(
        for endpoint: OverlayMember.Endpoint, _ container: OverlayMember
    ) async throws -> ClusterTask {
        var specification = ContainerSpec(image: container.image)
        specification.hostname = container.hostname
        var spec = TaskSpec(
            containerSpec: specification,
            networks: [NetworkAttachmentConfig(target: endpoint.network, aliases: endpoint.aliases)])
        spec.attachment = ContainerAttachment(
            containerID: container.id, addresses: endpoint.address.map { [endpoint.network: "\($0)"] })
        let request = AttachmentRequest(taskID: Identifier.random(), containerName: container.name, spec: spec)
        return try await worker.place(for: request) { try await session.ask(for: request) }
    }

    /// Has the managers change the names of its places.
    public func rename(_ containerID: String, to name: String) async throws {
        if await worker.attachments(of: containerID).isEmpty { return }
        try await tellName(containerID, name)
    }

    /// Gives the addresses back.
    public func disconnect(_ containerID: String) async {
        await worker.endAttachments(await worker.attachments(of: containerID).map(\.id))
        await worker.disconnect(containerID)
    }
}
