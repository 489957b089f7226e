import DockerAPI

/// A volume as a node needs it for calls to the plugin.
public struct CSIOrder: Codable, Sendable, Equatable {
    /// In the orders of a node, it has only that node's claim.
    public var volume: CSIVolume
    public var secrets: [String: String]

    public init(_ volume: CSIVolume, secrets: [String: String]) { (self.volume, self.secrets) = (volume, secrets) }
}

/// The part of a node's `VolumeReport` about CSI.
public struct CSIReport: Codable, Sendable, Equatable {
    /// The most plugins of a node.
    public static let limit = 32

    public var plugins: [CSINode.Plugin] = []
    /// The ID of each claim in the state `unmounting` of which nothing is mounted any more, by the ID of its volume.
    public var unmounted: [String: String] = [:]
    /// See `CSINode.problems`.
    public var problems: [String: String] = [:]

    public init() {}
}

/// The leader's request that a node call the controller of a plugin.
public struct ControllerCall: Codable, Sendable, Equatable {
    /// The calls of the controller service.
    public enum Action: Codable, Sendable, Hashable {
        case create, grow, delete
        case attach(nodeID: String)
        case detach(nodeID: String)
    }

    /// The plugin's answer.
    public enum Answer: Codable, Sendable, Equatable {
        /// For `create` and `grow`.
        case volume(CSIVolume.Info)
        case attached(context: [String: String])
        case done
        /// After a final error, the specification forbids the same call.
        case failed(String, isFinal: Bool)
    }

    public static let path = "/csi/controller"

    public var action: Action
    public var order: CSIOrder

    public init(_ action: Action, _ order: CSIOrder) { (self.action, self.order) = (action, order) }
}

extension ContainerSpec {
    /// Whether a plugin in this container can mount file systems. Only an administrator can give it that right.
    public var mayMount: Bool {
        hostOptions?.isPrivileged == true
            || capabilityAdd?.contains { ["ALL", "SYS_ADMIN", "CAP_SYS_ADMIN"].contains($0.uppercased()) } == true
    }
}

extension TaskSpec {
    /// Its mounts of CSI volumes.
    public var clusterMounts: [Mount] { containerSpec?.mounts?.filter { $0.type == .cluster } ?? [] }
}
