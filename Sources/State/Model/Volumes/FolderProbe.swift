public import Platform

/// The leader's question whether a node has a folder, with the node's answer. It exists while a task waits for its first node.
public struct FolderProbe: ClusterObject {
    public static let table = "folder-probe"

    /// What a node has at the path.
    public enum Finding: String, Codable, Sendable {
        case nothing
        case emptyDirectory = "empty-directory"
        /// The node also reports it with its volumes.
        case content
    }

    /// The same as that of the folder's `ClusterVolume`.
    public let id: String
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    public let nodeID: String
    public let path: String
    /// The service that has asked first.
    public let serviceID: String
    /// Nil until the node has answered.
    public var finding: Finding?

    public var name: String? { nil }

    public init(of path: String, on nodeID: String, for serviceID: String, at now: Timestamp) {
        id = ClusterVolume.id(path, on: nodeID)
        createdAt = now
        updatedAt = now
        self.nodeID = nodeID
        self.path = path
        self.serviceID = serviceID
    }
}

/// The part of `VolumeOrders` that is about folders of the node.
public struct FolderOrders: Codable, Sendable, Equatable {
    /// The folders that tasks use there, sorted. The node reports those that are data until a command removes them.
    public var used: [String]
    /// The paths of its `FolderProbe`s, with the times of the questions. A new question is new orders, and gets a new report.
    public var probes: [String: Timestamp]

    public init(used: [String] = [], probes: [String: Timestamp] = [:]) {
        self.used = used
        self.probes = probes
    }
}

/// The part of `VolumeReport` that is about folders of the node.
public struct FolderReport: Codable, Sendable, Equatable {
    /// Sorted by path. It lacks those that do not exist.
    public var folders: [NodeVolume]
    /// The answers to `FolderOrders.probes`.
    public var findings: [String: FolderProbe.Finding]

    public init(folders: [NodeVolume] = [], findings: [String: FolderProbe.Finding] = [:]) {
        self.folders = folders
        self.findings = findings
    }
}
