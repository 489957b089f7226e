/// How much of its logs a node keeps.
public struct LogRetention: Sendable, Equatable {
    /// The size from which the default share of the disk does not grow.
    private static let largestDefault: Int64 = 5_000_000_000

    /// 0 keeps nothing.
    public var days = 14
    /// Nil for 5 % of the disk, and at most 5 GB.
    public var bytes: Int64?

    public init() {}

    /// The bytes that logs may take.
    ///
    /// They give way when less than a tenth of the disk, or 4 GiB, would be free. That is twice the room at which `disk-full` is raised. A
    /// hundredth of their budget stays, because the last lines often tell what has filled the disk.
    ///
    /// - Parameter used: the bytes that they take now.
    public func budget(diskBytes: Int64, freeBytes: Int64, used: Int64) -> Int64 {
        let whole = days == 0 ? 0 : bytes ?? min(diskBytes / 20, Self.largestDefault)
        return max(whole / 100, min(whole, used + freeBytes - min(diskBytes / 10, 4 << 30)))
    }
}
