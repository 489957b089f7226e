import Platform

/// The options of the driver `martlet`, whose volumes have snapshots and standby copies.
public struct VolumeSettings: Sendable, Equatable {
    /// An option that is unknown, or has a wrong value.
    public struct Mistake: Error, CustomStringConvertible {
        public let description: String
    }

    public static let driver = "martlet"
    /// Bytes a second of one transfer, unless the user chooses.
    public static let defaultBandwidth: Int64 = 100 << 20
    public static let bandwidths: ClosedRange<Int64> = (64 << 10)...(1 << 40)
    /// How long a node may write to a volume with `failover=auto` after it has asked the leader.
    public static let lease: Duration = .seconds(30)
    private static let names = [
        "copies", "size", "interval", "bandwidth", "failover", "max-age", "snapshot-every", "snapshot-keep",
        "snapshot-on-update",
    ]

    /// The volume itself and its standby copies.
    public private(set) var copies = 1
    /// The bytes that each node reserves for it.
    public private(set) var size: Int64 = 1 << 30
    /// Between two updates of a standby copy.
    public private(set) var interval: Duration = .seconds(10)
    public private(set) var bandwidth = defaultBandwidth
    /// Whether the managers promote a copy by themselves.
    public private(set) var failsOver = false
    /// The oldest copy that they promote.
    public private(set) var maximumAge: Duration = .seconds(120)
    public private(set) var snapshotInterval: Duration?
    /// The number of automatic snapshots of each kind that are kept.
    public private(set) var keptSnapshots = 24
    public private(set) var snapshotsBeforeUpdates = false

    /// The settings of options that were checked when they were written. The defaults stand in for those that this version cannot read.
    public init(stored options: [String: String]?) {
        for (key, value) in options ?? [:] { try? set(key, to: value) }
    }

    public init(_ options: [String: String]) throws(Mistake) {
        for (key, value) in options.sorted(by: { $0.key < $1.key }) { try set(key, to: value) }
        if failsOver, copies < 2 { throw Mistake(description: "failover=auto needs copies=2 or more") }
        if failsOver, maximumAge < interval + Self.lease * 1.5 {
            throw Mistake(
                description:
                    "max-age must be at least 45s more than interval, because a copy ages while the lease runs out")
        }
    }

    private mutating func set(_ key: String, to value: String) throws(Mistake) {
        func checked<Value: Comparable>(_ read: Value?, _ range: ClosedRange<Value>, _ rule: String) throws(Mistake)
            -> Value
        {
            if let read, range.contains(read) { return read }
            throw Mistake(description: "the option \(key) must be \(rule), not '\(value.prefix(40))'")
        }
        let duration = Quantity.nanoseconds(value).map(Duration.nanoseconds)
        let times = Duration.seconds(1)...Duration.seconds(366 * 86_400)
        switch key {
        case "copies": copies = try checked(Int(value), 1...5, "a number from 1 to 5")
        case "size": size = try checked(Quantity.bytes(value), (1 << 20)...(1 << 50), "a size such as 20G")
        case "interval": interval = try checked(duration, times, "a time such as 10s")
        case "bandwidth":
            bandwidth = try checked(Quantity.bytes(value), Self.bandwidths, "bytes per second, such as 50M")
        case "failover":
            failsOver = try checked(["manual", "auto"].firstIndex(of: value), 0...1, "manual or auto") == 1
        case "max-age": maximumAge = try checked(duration, times, "a time such as 2m")
        case "snapshot-every": snapshotInterval = try checked(duration, times, "a time such as 1h")
        case "snapshot-keep": keptSnapshots = try checked(Int(value), 1...200, "a number from 1 to 200")
        case "snapshot-on-update":
            snapshotsBeforeUpdates = try checked(["false", "true"].firstIndex(of: value), 0...1, "true or false") == 1
        default:
            throw Mistake(
                description:
                    "the driver \(Self.driver) has no option '\(key.prefix(40))'. Its options are \(Self.names.joined(separator: ", "))"
            )
        }
    }
}
