import Model
import Platform

/// Finds out which services with `ProxyRoute.sleep` visitors use, from samples of HAProxy. Pure.
struct RouteUse {
    /// The facts of one moment.
    struct Sample {
        /// The IDs of the services that have had a visitor's request since the sample before.
        var requested: Set<String> = []
        /// The IDs of the tasks with open requests, in any worker.
        var busyTasks: Set<String> = []
    }

    /// The least time for which a use is reported. The leader gets only the latest report.
    static let memory: Duration = .seconds(2)

    /// The time of the last use of each service, by its ID.
    private var usedAt: [String: Duration] = [:]
    /// The services whose open requests may be those of visitors; nil for all. Other open requests are probes.
    private var visited: Set<String>?
    private var worker: Int32?
    /// The services that were asleep at the last sample; nil if there was none, or if it has failed.
    private var sampledAsleep: Set<String>?

    /// Whether the table holds requests of a service that no sample has looked at since. Its tasks stop only after such a sample.
    func needsSample(for table: ProxyTable) -> Bool {
        sampledAsleep.map { !Self.services(of: table, asleep: true).isSubset(of: $0) } ?? true
    }

    /// - Parameter sample: nil if HAProxy has not answered.
    mutating func add(_ sample: Sample?, of worker: Int32?, _ table: ProxyTable, at now: Duration) {
        sampledAsleep = sample.map { _ in Self.services(of: table, asleep: true) }
        // Marks are lost with their worker, and with a sample that fails halfway.
        if worker != self.worker || sample == nil { visited = nil }
        self.worker = worker
        guard let sample else { return }
        let open = table.routes.values.filter { entry in
            entry.sleep != nil && visited?.contains(entry.serviceID) != false
                && entry.targets.contains { sample.busyTasks.contains($0.taskID) }
        }
        let used = sample.requested.intersection(Self.services(of: table)).union(open.map(\.serviceID))
        visited = used
        usedAt = usedAt.filter { now - $0.value < Self.memory }
        for id in used { usedAt[id] = now }
    }

    /// Notes a request that waits for its service to wake.
    mutating func noteWaiting(for serviceID: String, in table: ProxyTable, at now: Duration) {
        if Self.services(of: table).contains(serviceID) { usedAt[serviceID] = now }
    }

    /// The value of `ProxyReport.usedServices` for a proxy that follows the table.
    func services(usedIn table: ProxyTable) -> [String]? {
        needsSample(for: table) ? nil : usedAt.keys.sorted()
    }

    private static func services(of table: ProxyTable, asleep: Bool = false) -> Set<String> {
        Set(table.routes.values.lazy.filter { asleep ? $0.sleep == .asleep : $0.sleep != nil }.map(\.serviceID))
    }
}

extension ProxyTable {
    /// Whether the stack of any route sleeps when it is idle.
    var hasSleep: Bool { routes.values.contains { $0.sleep != nil } }
}
