public import Platform

/// A volume of a CSI plugin, with the nodes that claim it. Docker calls it a cluster volume.
public struct CSIVolume: ClusterObject {
    public static let table = "csi-volume"

    /// What the plugin has said about it.
    public struct Info: Codable, Sendable, Equatable {
        /// The plugin's ID of the volume.
        public var volumeID = ""
        public var context: [String: String] = [:]
        /// Bytes; 0 if the plugin does not know.
        public var capacity: Int64 = 0
        /// Nodes in any of these can use it. All nodes can if there are none.
        public var topology: [CSIVolumeSpec.Topology] = []
        /// Whether nodes have to grow its file system to `capacity`.
        public var needsNodeExpansion = false

        public init() {}

        enum CodingKeys: String, CodingKey {
            case volumeID = "VolumeID"
            case context = "VolumeContext"
            case capacity = "CapacityBytes"
            case topology = "AccessibleTopology"
            case needsNodeExpansion = "NodeExpansion"
        }
    }

    /// The use of the volume by one node. It lasts from before the volume is attached there until after it is detached.
    public struct Claim: Codable, Sendable, Equatable {
        /// The states in their order, with Docker's names.
        public enum State: String, Codable, Sendable {
            case attaching = "pending-publish"
            case attached = "published"
            /// The node has yet to confirm that it has unmounted the volume.
            case unmounting = "pending-node-unpublish"
            case detaching = "pending-controller-unpublish"
        }

        /// The ID of its first task. A node may claim the same volume again later.
        public let id: String
        public let nodeID: String
        /// Kept for messages after the node is removed.
        public let hostname: String
        /// The plugin's ID of the node.
        public let pluginNodeID: String
        public var state = State.attaching
        /// The plugin's answer to the attachment.
        public var context: [String: String] = [:]
        /// Whether each of its tasks writes, by the task's ID.
        public var tasks: [String: Bool] = [:]

        public init(id: String, on node: Node, pluginNodeID: String) {
            (self.id, nodeID, hostname, self.pluginNodeID) = (id, node.id, node.description.hostname, pluginNodeID)
        }

        /// Whether further tasks can join it.
        public var isOpen: Bool { state == .attaching || state == .attached }
    }

    public let id: String
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    public let volumeName: String
    public let plugin: String
    public let options: [String: String]
    public let labels: [String: String]
    public var spec: CSIVolumeSpec
    /// Nil until the plugin has created it.
    public var info: Info?
    public var claims: [Claim] = []
    /// Whether a command has removed it. The object goes when the plugin has deleted the volume.
    public var isRemoved = false
    /// Whether the plugin has refused for good to create it.
    public var isRefused = false
    /// The last failure of each call to the controller that is still needed, by the call's name.
    public var problems: [String: String] = [:]

    public var name: String? { volumeName }

    public init(id: String, _ request: CSIVolumeRequest, at now: Timestamp) {
        (self.id, createdAt, updatedAt, spec) = (id, now, now, request.spec ?? CSIVolumeSpec())
        (volumeName, plugin) = (request.name ?? "", request.driver ?? "")
        (options, labels) = (request.options ?? [:], request.labels ?? [:])
    }

    /// Nil if the node does not have the volume.
    public func claim(of nodeID: String) -> Claim? { claims.first { $0.nodeID == nodeID } }
}

/// The CSI plugins that run on a node, as it has reported them.
public struct CSINode: ClusterObject {
    public static let table = "csi-node"

    /// A plugin that has answered.
    public struct Plugin: Codable, Sendable, Equatable {
        public var name: String
        /// The ID of its container.
        public var instance: String
        public var isController = false
        /// The plugin's ID of the node; nil if it does not mount volumes.
        public var nodeID: String?
        public var topology: [String: String] = [:]
        /// The most volumes that can be attached to the node; 0 for no limit.
        public var volumeLimit: Int64 = 0

        public init(name: String, instance: String) { (self.name, self.instance) = (name, instance) }
    }

    /// The ID of the node.
    public let id: String
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    public var plugins: [Plugin] = []
    /// Why the node cannot unmount or grow a volume, by the ID of the volume.
    public var problems: [String: String] = [:]

    public var name: String? { nil }

    public init(id: String, at now: Timestamp) { (self.id, createdAt, updatedAt) = (id, now, now) }
}
