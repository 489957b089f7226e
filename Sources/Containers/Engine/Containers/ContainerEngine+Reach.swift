import Access
import DockerAPI
import Model

extension ContainerEngine {
    /// The ways to the node that a container has, with the volumes and other containers as they are now.
    ///
    /// - Parameters:
    ///   - specification: with all its mounts, as `planMounts` gives it.
    ///   - limit: has the isolation that the caller's token requires.
    ///   - isPrivilegedCommand: whether the question is about a privileged command in the container.
    func reach(
        of specification: ContainerSpecification, within limit: ReachLimit = .unlimited,
        isPrivilegedCommand: Bool = false
    ) -> [NodeReach] {
        var result = outline(of: specification)
        result.hasPrivilegedCommand = isPrivilegedCommand
        result.requiredIsolation = limit.isolation.completed(by: requiredIsolation)
        var owner = specification.networkOwner
        // Only IDs are followed: a name may mean another container at the start. An ID names an older container, so the chain ends.
        while let id = owner {
            let other = table[id]?.specification
            result.joined += other.map { outline(of: $0).reach } ?? [.network(ofContainer: id)]
            owner = other?.networkOwner
        }
        return result.reach
    }

    private func outline(of specification: ContainerSpecification) -> ContainerOutline {
        var outline = ContainerOutline()
        outline.mounts = specification.mounts.map { mount -> ContainerOutline.Mount in
            switch mount.type {
            case "tmpfs": return .memory
            case "image": return .image
            case "volume":
                let name = mount.source ?? ""
                let existing = volumes.volume(name).map { $0.isLocal && !$0.options.isEmpty } ?? false
                let given =
                    mount.volume?.driverOptions?.isEmpty == false && mount.volume?.driver != VolumeSettings.driver
                return .volume(name, hasDriverOptions: existing || given)
            default: return .path(mount.source ?? "")
            }
        }
        outline.options = specification.hostOptions
        outline.addedCapabilities = specification.addedCapabilities
        outline.isOnHostNetwork = specification.isOnHostNetwork
        outline.logOptions = specification.logOptions ?? [:]
        return outline
    }
}

extension ContainerSpecification {
    /// The container whose network this one joins.
    fileprivate var networkOwner: String? { standalone == nil ? network.owner : standalone?.joinedContainer }

    var isOnHostNetwork: Bool {
        if let standalone { return standalone.networkMode == "host" }
        return network.namespacePath == nil && network.isIsolated != true && network.owner == nil
    }
}
