import Engine
public import Model
public import Platform
public import Volumes

/// The volumes of the node, as its agent reports them.
public protocol NodeVolumes: Sendable {
    /// Named volumes and the anonymous ones of slots, without sizes.
    func report() async -> VolumeReport
    /// Bytes of the files in a volume; nil if it is no folder of this node. This reads all of its directories.
    func size(of name: String) async -> Int64?
    /// Wakes the signal from now on when a volume is created or removed.
    func notify(_ listener: Signal)
    /// Moves and copies them; nil if the node cannot.
    var work: (any VolumeWork)? { get }
}

/// The volumes of the node's engine.
public struct EngineVolumes: NodeVolumes {
    /// Containers that a report names for each volume.
    private static let namedContainers = 5

    private let agent: NodeAgent
    private var engine: NodeEngine { agent.engine }
    private let nodeWork: NodeVolumeWork?

    /// Nil if the node cannot move or copy volumes.
    public var work: (any VolumeWork)? { nodeWork }

    public init(of agent: NodeAgent, work: NodeVolumeWork? = nil) {
        self.agent = agent
        nodeWork = work
    }

    /// Lists the volumes with the containers that mount them, the standby copies, and the steps of operations.
    public func report() async -> VolumeReport {
        await agent.passAnonymousVolumes()
        let report = if let nodeWork { await nodeWork.report(listVolumes) } else { await listVolumes() }
        await agent.usage.note(places: report.volumes + (report.folders?.folders ?? []))
        return report
    }

    private func listVolumes() async -> VolumeReport {
        var users: [String: [String]] = [:]
        for container in await engine.containers.list() where container.specification.labels[TaskLabels.taskID] == nil {
            for name in container.specification.mounts.compactMap(\.volumeName) {
                users[name, default: []].append(container.name)
            }
        }
        // Each `docker run --rm` may create an anonymous volume. The managers have no use for those.
        let kept = engine.containers.volumes.all.filter {
            (!$0.isAnonymous || $0.owner != nil) && $0.driver != CSIContainers.driver
        }
        let volumes = kept.prefix(VolumeReport.limit).map { volume in
            let labels = VolumeLabel.reported(volume.labels)
            var described = NodeVolume(
                name: volume.name, mounting: NodeVolume.mounting(driver: volume.driver, options: volume.options),
                owner: volume.owner, labels: labels.isEmpty ? nil : labels)
            described.target = volume.ownerTarget
            described.containers = users[volume.name].map { Array($0.sorted().prefix(Self.namedContainers)) }
            (described.lineage, described.setAside) = (volume.lineage, volume.setAside)
            if volume.lineage != nil { described.options = volume.options }
            // `NodeVolumeWork` looks at the data in the pool.
            if volume.lineage == nil, engine.containers.volumes.folder(of: volume).map(Files.exists) == false {
                described.isLost = true
            }
            return described
        }
        return VolumeReport(engineID: engine.configuration.engineID, volumes: volumes)
    }

    /// Counts the bytes of a volume on a thread of its own.
    public func size(of name: String) async -> Int64? {
        let size = await count(name)
        await agent.usage.note(size: size, of: name)
        return size
    }

    private func count(_ name: String) async -> Int64? {
        guard !NodeVolume.isFolder(name) else { return await nodeWork?.size(ofFolder: name) }
        guard let volume = engine.containers.volumes.volume(name) else { return nil }
        return await engine.containers.volumes.size(volume)
    }

    /// Replaces the listener of the volume store.
    public func notify(_ listener: Signal) { engine.containers.volumes.notify(listener) }
}
