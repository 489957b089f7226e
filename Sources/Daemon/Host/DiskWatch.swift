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
            if case let present = await Self.problem(of: directory), present != problem {
                problem = present
                listener?.wake()
            }
            return Limits.interval
        }
    }

    /// The warning about the directory's disk; nil if it has enough space, or its size is unknown.
    static func problem(of directory: String) async -> String? {
        let isFull = try? await runOnThread(named: "disk-space") { () -> Bool in
            var volume = statvfs()
            guard statvfs(directory, &volume) == 0 else { return false }
            let block = UInt64(volume.f_frsize)
            return isNearlyFull(free: UInt64(volume.f_bavail) &* block, of: UInt64(volume.f_blocks) &* block)
        }
        guard isFull == true else { return nil }
        return
            "the disk of \(directory) is full or nearly full. Free some space; 'clusterctl system df' on that node shows what uses it"
    }

    static func isNearlyFull(free: UInt64, of total: UInt64) -> Bool {
        free < min(total / 100 * Limits.percent, Limits.bytes)
    }
}
