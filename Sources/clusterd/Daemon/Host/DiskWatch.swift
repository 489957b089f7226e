import Glibc
import Platform

/// Notices when the disk of the data directory is about to be full, so that the node can tell its managers.
actor DiskWatch {
    private enum Limits {
        static let interval: Duration = .seconds(5)
        /// A person is needed if less than this share is free, and less than `bytes`. The node removes old images much earlier.
        static let percent: UInt64 = 5
        static let bytes: UInt64 = 2 << 30
    }

    private typealias Space = (free: UInt64, total: UInt64)

    private var forecast = DiskForecast()
    private let directory: String
    private let time: any TimeSource
    private var listener: Signal?
    /// Nil while there is enough space.
    private(set) var problem: String?

    init(directory: String, time: any TimeSource) {
        self.directory = directory
        self.time = time
    }

    /// Wakes the listener from now on when `problem` has changed.
    func report(to listener: Signal) { self.listener = listener }

    /// Runs until it is cancelled.
    func run() async {
        await ControlLoop(to: "check the disk", on: time).run {
            let space = await Self.space(of: directory)
            if let space { forecast.note(free: space.free, at: time.monotonic) }
            let present = Self.problem(of: directory, space, isFilling: forecast.isFilling)
            if present != problem {
                problem = present
                listener?.wake()
            }
            return Limits.interval
        }
    }

    /// The warning about the directory's disk; nil if it has enough space, or its size is unknown.
    static func problem(of directory: String) async -> String? {
        problem(of: directory, await space(of: directory), isFilling: false)
    }

    private static func problem(of directory: String, _ space: Space?, isFilling: Bool) -> String? {
        let isFull = space.map { isNearlyFull(free: $0.free, of: $0.total) } ?? false
        guard isFull || isFilling else { return nil }
        return
            "the disk of \(directory) \(isFull ? "is full or nearly full" : "will be full within a day or two at its present rate"). "
            + "Free some space; 'clusterctl system df' on that node shows what uses it"
    }

    private static func space(of directory: String) async -> Space? {
        try? await runOnThread(named: "disk-space") { () -> Space? in
            var volume = statvfs()
            guard statvfs(directory, &volume) == 0 else { return nil }
            let block = UInt64(volume.f_frsize)
            return (UInt64(volume.f_bavail) &* block, UInt64(volume.f_blocks) &* block)
        }
    }

    static func isNearlyFull(free: UInt64, of total: UInt64) -> Bool {
        free < min(total / 100 * Limits.percent, Limits.bytes)
    }
}
