import Doctor
import Model
import Platform

/// Runs `doctor`'s checks of the host all the time, so that the node can report its conditions to the managers.
actor HostWatch {
    private enum Limits {
        static let interval: Duration = .seconds(5)
        /// How long a round waits for the disk.
        static let disk: Duration = .seconds(1)
    }

    /// What the node reports about its host.
    struct Report: Equatable {
        var conditions: [NodeCondition] = []
        /// The warning that the disk will be full soon, which is no condition.
        var forecast: String?

        /// The conditions come last, where `Node.problemWithoutConditions` expects them.
        var messages: [String] { [forecast].compactMap(\.self) + conditions.map(\.message) }
        var hasFullDisk: Bool { forecast != nil || conditions.contains { $0.kind == .diskFull } }
    }

    private let directory: String
    private let probe: HostProbe
    private let time: any TimeSource
    private var tracker = ConditionTracker()
    private var forecast = DiskForecast()
    private var listener: Signal?
    private(set) var current = Report()

    /// Checks the host once, so that the first registration after a restart does not clear a full disk.
    ///
    /// - Parameter cgroup: the control group above the node's containers.
    init(directory: String, cgroup: String, time: any TimeSource) async {
        self.directory = directory
        self.time = time
        probe = HostProbe(directory: directory, cgroup: cgroup, time: time)
        await check()
    }

    /// Wakes the listener from now on when `current` has changed.
    func report(to listener: Signal) { self.listener = listener }

    /// Runs until it is cancelled.
    func run() async {
        await ControlLoop(to: "check the host", on: time).run {
            await check()
            return Limits.interval
        }
    }

    private func check() async {
        let reading = await probe.read(within: Limits.disk)
        tracker.note(reading)
        if let space = reading.disk.space { forecast.note(free: space.free, at: time.monotonic) }
        var report = Report(conditions: tracker.conditions)
        if forecast.isFilling, !report.hasFullDisk {
            report.forecast =
                "the disk of \(directory) will be full within a day or two at its current rate. \(HostFault.freeSpace)"
        }
        guard report != current else { return }
        current = report
        listener?.wake()
    }

    /// The conditions that the free space and inodes of a disk show, for a node without a watch.
    static func diskConditions(of directory: String) async -> [NodeCondition] {
        let disk = try? await runOnThread(named: "disk-space") { DiskReading.sizes(of: directory) }
        return disk.map { HostReading(directory: directory, disk: $0).faults().map(\.condition) } ?? []
    }
}
