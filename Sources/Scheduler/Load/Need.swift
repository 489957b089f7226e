public import Model

/// The memory and CPU that a task, or all tasks of a node, will probably use. It ranks nodes, and excludes none.
public struct Need: Sendable, Hashable {
    /// What a service without a reservation is expected to need until it has been measured.
    public static let guess = ComputeSize(memoryBytes: 256 << 20, milliCPUs: 0)
    public static let none = Need(learned: .zero, expected: .zero)

    /// The measured peak; zero for a service that has not been measured.
    public private(set) var learned: ComputeSize
    /// The larger of the peak and the reservation, or the guess if there is neither.
    public private(set) var expected: ComputeSize

    private init(learned: ComputeSize, expected: ComputeSize) {
        self.learned = learned
        self.expected = expected
    }

    /// - Parameter peak: what was learned of its service. A lower limit of a new version caps it.
    public init(_ resources: ResourceRequirements?, peak: ComputeSize?) {
        let reserved = ComputeSize(resources?.reservations)
        let limit = ComputeSize(resources?.limits)
        let cap = ComputeSize(
            memoryBytes: limit.memoryBytes > 0 ? limit.memoryBytes : .max,
            milliCPUs: limit.milliCPUs > 0 ? limit.milliCPUs : .max)
        learned = peak?.atMost(cap) ?? .zero
        expected = (peak == nil && reserved.memoryBytes == 0 ? Self.guess.atMost(cap) : learned).atLeast(reserved)
    }

    /// The need of both together.
    public static func + (left: Need, right: Need) -> Need {
        Need(learned: left.learned + right.learned, expected: left.expected + right.expected)
    }

    static func - (left: Need, right: Need) -> Need {
        Need(learned: left.learned - right.learned, expected: left.expected - right.expected)
    }
}
