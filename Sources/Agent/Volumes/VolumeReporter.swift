import Model
import Platform

/// Reports the node's volumes during a session: at once when one is created or removed, and with their sizes now and then.
struct VolumeReporter {
    private enum Limits {
        /// Between two reports, so that changes come together.
        static let pause: Duration = .milliseconds(100)
        /// Before the first count of sizes, and between two counts at least.
        static let firstCount: Duration = .seconds(3)
        static let countInterval: Duration = .seconds(30)
        /// The pause after a count is so many times as long as the count took: a volume may have millions of files.
        static let countShare = 100
    }

    private let volumes: any NodeVolumes
    private let connection: any DispatcherConnection
    private let time: any TimeSource
    private let sizes = Sizes()
    /// Reports must arrive in the order in which they were made: the managers take an absent volume for removed.
    private let turn = Gate(width: 1)

    init(volumes: any NodeVolumes, connection: any DispatcherConnection, time: any TimeSource) {
        self.volumes = volumes
        self.connection = connection
        self.time = time
    }

    /// Sends a report of the volumes that exist now.
    func send() async throws {
        await turn.enter()
        defer { turn.leave() }
        var report = await volumes.report()
        let known = await sizes.byName
        for index in report.volumes.indices { report.volumes[index].size = known[report.volumes[index].name] }
        let folders = report.folders?.folders ?? []
        for index in folders.indices { report.folders?.folders[index].size = known[folders[index].name] }
        try await connection.send(.volumes(report))
    }

    /// Runs until the task is cancelled or the connection fails.
    func run() async throws {
        let changes = Signal()
        volumes.notify(changes)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                changes.wake()
                for await _ in changes.wakes {
                    try await send()
                    try await time.pause(for: Limits.pause)
                }
            }
            group.addTask {
                try await time.pause(for: Limits.firstCount)
                while true {
                    let begin = time.monotonic
                    // The report is repeated although nothing changed: managers drop it until all of them are upgraded.
                    if try await sizes.count(volumes) { changes.wake() }
                    try await time.pause(for: max(Limits.countInterval, (time.monotonic - begin) * Limits.countShare))
                }
            }
            defer { group.cancelAll() }
            try await group.next()
        }
        throw CancellationError()
    }

    private actor Sizes {
        private(set) var byName: [String: Int64] = [:]

        /// - Returns: whether there is anything to report.
        func count(_ volumes: any NodeVolumes) async throws -> Bool {
            let report = await volumes.report()
            let names = (report.volumes + (report.folders?.folders ?? [])).map(\.name)
            var counted: [String: Int64] = [:]
            for name in names {
                try Task.checkCancellation()
                counted[name] = await volumes.size(of: name)
            }
            // A folder that is gone is noticed only here.
            let hadAny = !byName.isEmpty
            byName = counted
            return hadAny || !names.isEmpty || report.folders?.findings.isEmpty == false
        }
    }
}
