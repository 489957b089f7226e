import Engine
import Model
import Overlay
import Platform

/// Tasks that are the places of this node's own containers on the cluster's networks. They go through the same steps as others, but their
/// container is somebody else's: it is neither made nor stopped here.
extension Worker {
    /// From the request to the place. The managers may be electing a leader.
    private static let attachmentTimeout: Duration = .seconds(10)

    /// Waits for what `ask` asks the managers for: a task with an address.
    func place(
        for request: AttachmentRequest, _ ask: @escaping @Sendable () async throws -> Void
    ) async throws -> ClusterTask {
        let id = request.taskID
        let timer = loop.schedule(after: Self.attachmentTimeout) { [weak self] in
            self?.assumeIsolated { worker in
                worker.refuseAttachment(id, "the managers gave it no address within \(Self.attachmentTimeout)")
            }
        }
        defer { timer.cancel() }
        return try await withCheckedThrowingContinuation { continuation in
            awaitedPlaces[id] = continuation
            // Ends with the message.
            Task {
                do { try await ask() } catch { refuseAttachment(id, "\(error)") }
            }
        }
    }

    /// Tells who waits for a place that there is none. One that comes later is given back.
    func refuseAttachment(_ taskID: String, _ reason: String) {
        awaitedPlaces.removeValue(forKey: taskID)?.resume(throwing: EngineError(.conflict, reason))
    }

    /// Hands the place over to who waits for it.
    func prepareAttachment(_ task: ClusterTask) throws -> TaskStateMachine.Event {
        guard let waiting = awaitedPlaces.removeValue(forKey: task.id) else {
            throw EngineError(.conflict, "the container no longer waits for its network")
        }
        waiting.resume(returning: task)
        return .prepared
    }

    /// The places that a container has.
    func attachments(of containerID: String) -> [ClusterTask] {
        machines.values.filter {
            $0.task.spec.attachment?.containerID == containerID && $0.holdsSandbox && $0.isWanted
                && !$0.status.state.isTerminal
        }.map(\.task).sorted { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }
    }

    /// Has a container on the networks where it has places, but for some that it is about to give back.
    @discardableResult
    func connect(_ container: OverlaySandbox, besides left: Set<String> = []) async throws -> OverlayPlace {
        // One after the other: each call says all networks of its container.
        await connections.enter()
        defer { connections.leave() }
        joinedContainers[container.containerID] = container
        let tasks = attachments(of: container.containerID).filter { !left.contains($0.id) }
        let place = try await networking.connect(container, as: tasks)
        // Not where they have ended meanwhile: whoever ended them is next.
        if tasks.isEmpty { joinedContainers[container.containerID] = nil }
        return place
    }

    /// Takes a container whose places have ended off the networks.
    func disconnect(_ containerID: String) async {
        do { try await releaseAttachments(of: containerID) } catch {
            // The release of the tasks tries again.
            log.warning("a container's networks", ["container": containerID, "error": String(describing: error)])
        }
    }

    /// After a place has ended, whoever ended it.
    func releaseAttachments(of containerID: String) async throws {
        if let container = joinedContainers[containerID] { try await connect(container) }
    }

    /// Gives places back.
    func endAttachments(_ taskIDs: [String]) {
        for id in taskIDs { handle(.exited(containers.attachmentEnd), of: id) }
    }

    /// Takes up the containers that an earlier daemon connected.
    func restoreAttachments(_ containers: [String: ContainerRecord]) async {
        let attached = Set(machines.values.compactMap { $0.holdsSandbox ? $0.task.spec.attachment?.containerID : nil })
        let alive = attached.sorted().compactMap { containers[$0] }.filter(\.isAlive)
        for sandbox in alive.compactMap(OverlaySandbox.init) {
            do { try await connect(sandbox) } catch {
                log.error(
                    "a container's networks",
                    ["container": sandbox.containerID, "error": String(describing: error)])
            }
        }
    }
}

extension ContainerRecord {
    /// The container of a task. One that merely has the task's place counts only while its engine knows that it has it, and how well it
    /// is matters to its user alone.
    func seen(by task: ClusterTask) -> ContainerRecord? {
        guard task.spec.attachment != nil else { return self }
        guard (task.networksAttachments ?? []).allSatisfy({ isOn(networkID: $0.network.id) }) else { return nil }
        var record = self
        record.health = nil
        return record
    }
}

extension ClusterTask {
    /// Its places on networks, for its node's engine.
    ///
    /// - Parameter interfaces: their names, by network; by default they are numbered.
    func endpoints(_ interfaces: [String: String] = [:]) -> [OverlayPlace.Endpoint] {
        (networksAttachments ?? []).enumerated().compactMap { number, attachment in
            attachment.addresses.first.flatMap { IPv4Prefix($0) }.map { address in
                OverlayPlace.Endpoint(
                    networkID: attachment.network.id, networkName: attachment.network.spec.name, address: address,
                    ipv6: attachment.addresses.compactMap { IPv6Prefix($0) }.first,
                    interface: interfaces[attachment.network.id] ?? "eth\(number)")
            }
        }
    }

    /// Whether it has a place on the network that users call so.
    func isOn(_ network: String) -> Bool {
        (networksAttachments ?? []).contains {
            NetworkWords(id: $0.network.id, name: $0.network.spec.name, ignoresCase: true).contain(network)
        }
    }

    /// Whether it has a place on one of these networks.
    func isOn(anyOf networkIDs: [String]) -> Bool {
        (networksAttachments ?? []).contains { networkIDs.contains($0.network.id) }
    }

    /// The ID of the container in the node's engine.
    var containerID: String { spec.attachment?.containerID ?? Worker.containerID(id) }

    /// The ports of its node that lead to this task alone.
    var nodePorts: [BridgePort] {
        (ports ?? []).compactMap { port in
            guard port.publishMode == .host, let published = port.publishedPort.flatMap(UInt16.init(exactly:)),
                let target = UInt16(exactly: port.targetPort),
                let transport = BridgePort.Transport(rawValue: (port.transport ?? .tcp).rawValue)
            else { return nil }
            return BridgePort(transport, target, on: .any, published)
        }
    }
}
