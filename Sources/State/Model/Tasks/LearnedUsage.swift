public import Platform

/// An amount of memory and CPU.
public struct ComputeSize: Codable, Sendable, Hashable {
    /// Nodes report their own sizes. Larger values are cut to this, so that the sum over a node's tasks cannot overflow.
    private static let limit: Int64 = 1 << 46

    public var memoryBytes: Int64
    /// Thousandths of a CPU.
    public var milliCPUs: Int64

    public static let zero = ComputeSize(memoryBytes: 0, milliCPUs: 0)

    public init(memoryBytes: Int64, milliCPUs: Int64) {
        self.memoryBytes = min(max(0, memoryBytes), Self.limit)
        self.milliCPUs = min(max(0, milliCPUs), Self.limit)
    }

    /// The memory and CPUs of a reservation or a limit.
    public init(_ resources: Resources?) {
        self.init(memoryBytes: resources?.memoryBytes ?? 0, milliCPUs: (resources?.nanoCPUs ?? 0) / 1_000_000)
    }

    /// The sum of both.
    public static func + (left: ComputeSize, right: ComputeSize) -> ComputeSize {
        ComputeSize(memoryBytes: left.memoryBytes + right.memoryBytes, milliCPUs: left.milliCPUs + right.milliCPUs)
    }

    /// The difference, which is never below zero.
    public static func - (left: ComputeSize, right: ComputeSize) -> ComputeSize {
        ComputeSize(memoryBytes: left.memoryBytes - right.memoryBytes, milliCPUs: left.milliCPUs - right.milliCPUs)
    }

    /// The larger memory and the larger CPU of the two.
    public func atLeast(_ other: ComputeSize) -> ComputeSize {
        ComputeSize(memoryBytes: max(memoryBytes, other.memoryBytes), milliCPUs: max(milliCPUs, other.milliCPUs))
    }

    /// The smaller memory and the smaller CPU of the two.
    public func atMost(_ other: ComputeSize) -> ComputeSize { self - (self - other) }

    enum CodingKeys: String, CodingKey {
        case memoryBytes = "MemoryBytes"
        case milliCPUs = "MilliCPUs"
    }
}

/// What the leader has learned from the usage reports of nodes. It is coarse and changes rarely.
///
/// The row of a service holds what one of its tasks needs. The row of a node holds how much of its size other programs use.
public struct LearnedUsage: ClusterObject {
    public static let table = "learned-usage"

    /// The ID of the service or the node.
    public var id: String
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    public var size: ComputeSize

    public var name: String? { nil }

    public init(id: String, createdAt: Timestamp, size: ComputeSize) {
        self.id = id
        self.createdAt = createdAt
        self.updatedAt = createdAt
        self.size = size
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case version = "Version"
        case createdAt = "CreatedAt"
        case updatedAt = "UpdatedAt"
        case size = "Size"
    }
}

extension NodeDescription {
    /// The memory and the CPUs that all containers of the node share.
    public var size: ComputeSize {
        ComputeSize(memoryBytes: memoryForContainers, milliCPUs: (resources.nanoCPUs ?? 0) / 1_000_000)
    }
}
