import Platform

/// The label by which services, networks and volumes belong to a stack.
public enum StackLabel {
    public static let name = "com.docker.stack.namespace"
    /// On a service: its image as the Compose file names it.
    public static let image = "com.docker.stack.image"
}

extension Node {
    /// Whether tasks run here that are bound to its volumes. They do on a paused or drained node, because they have no other place.
    public var keepsBoundTasks: Bool {
        isShuttingDown != true && !(spec.availability == .drain && spec.labels?[Label.drainStopsAll.name] == "true")
    }
}

extension ServiceSpec {
    /// The name of its stack; nil outside of stacks.
    public var stack: String? { labels?[StackLabel.name] }

    /// Whether it has exactly one slot: one replica, or a job of one task.
    public var hasOneSlot: Bool {
        if let job = mode?.replicatedJob { return (job.totalCompletions ?? job.maxConcurrent ?? 1) == 1 }
        return mode?.global == nil && mode?.globalJob == nil && (mode?.replicated?.replicas ?? 1) == 1
    }
}

extension ClusterTask {
    /// The name under which its slot is bound to volumes: `db.1`, or `agent.0` for a global service.
    public var slotName: String { "\(serviceName.lowercased()).\(slot ?? 0)" }

    /// Whether its anonymous volumes pass to the next task of its slot, as they do with Docker Compose. Each run of a job or
    /// of a one-time command gets new ones, which are removed with its container.
    public var passesAnonymousVolumes: Bool {
        jobIteration == nil && labels?[Label.command.name] == nil
            && (labels?[StackLabel.name] != nil || data?.keepsAnonymousVolumes == true)
    }
}

extension Mount {
    /// The name of its volume, before placeholders are filled in; nil for other mounts and anonymous volumes.
    public var volumeName: String? { (type ?? .volume) == .volume && source?.isEmpty == false ? source : nil }

    /// See `NodeVolume.mounting`.
    public var mounting: String? {
        NodeVolume.mounting(driver: volumeOptions?.driverConfig?.name, options: volumeOptions?.driverConfig?.options)
    }

    /// Whether it names the driver `martlet`.
    public var hasSnapshots: Bool { volumeOptions?.driverConfig?.name == VolumeSettings.driver }

    /// The name of its volume if that is a folder of the node that outlives the task. What a driver or its options mount may be the same on every node.
    public var localVolumeName: String? {
        guard let name = volumeName, mounting == nil, !uses(".Task.ID"), !uses(".Task.Name") else { return nil }
        return name
    }

    /// Whether its source contains the placeholder.
    public func uses(_ placeholder: String) -> Bool {
        guard let source, source.utf8.contains(UInt8(ascii: "{")) else { return false }
        return source.utf8.indices.contains { source.utf8[$0...].starts(with: placeholder.utf8) }
    }
}
