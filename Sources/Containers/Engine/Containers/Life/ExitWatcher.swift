import CLinux
import Glibc
import Platform
import Synchronization

/// Notices the end of running containers. conmon's exit file gives the code; a pidfd shows the end where conmon was killed.
///
/// Call it on the loop's thread. Its callbacks run there too.
final class ExitWatcher: Sendable {
    /// Gets the exit code, and the reason if that code is a guess.
    typealias Callback = @Sendable (_ code: Int32, _ error: String?) -> Void

    /// The time that conmon has to write the exit file after the process has ended.
    static let grace: Duration = .seconds(3)
    /// How many such periods a conmon gets that is still alive. Together they are shorter than a stop waits after SIGKILL.
    private static let periods = 4

    private struct Watched {
        let run: ContainerLife.Run
        let onEnd: Callback
        var process: ProcessWatch?
        var monitor: ProcessWatch?
    }

    private let directories: ContainerDirectories
    private let loop: EventLoop
    private let folders: FolderWatch
    private let watched = Mutex<[String: Watched]>([:])
    private let log = Logger("containers")

    init(_ directories: ContainerDirectories, loop: EventLoop) throws {
        self.directories = directories
        self.loop = loop
        folders = try FolderWatch(loop: loop)
        // conmon writes a temporary file and renames it.
        try folders.add(directories.exits, events: IN_MOVED_TO | IN_CLOSE_WRITE) { [weak self] in self?.reportFile($0) }
    }

    /// Calls `onEnd` once when the run is over; at once if it is over already.
    func watch(_ run: ContainerLife.Run, of id: String, onEnd: @escaping Callback) {
        watched.withLock { $0[id] = Watched(run: run, onEnd: onEnd) }
        do {
            let watch = try run.process.flatMap {
                try ProcessWatch($0, loop: loop) { [weak self] in self?.processEnded(run, of: id) }
            }
            guard let watch else { return processEnded(run, of: id) }
            watched.withLock { $0[id]?.process = watch }
        } catch {
            log.error("cannot watch a container", ["container": id, "error": "\(error)"])
        }
    }

    /// Calls `onLoss` if the conmon of a watched run ends before the first process; at once if it has ended already.
    func watchMonitor(of id: String, onLoss: @escaping @Sendable () -> Void) {
        guard let run = watched.withLock({ $0[id]?.run }), let monitor = run.monitor else { return }
        let check: @Sendable () -> Void = { [weak self] in
            self?.watched.withLock { $0[id]?.monitor.take() }?.cancel()
            if !monitor.isAlive, run.process?.isAlive == true { onLoss() }
        }
        guard let watch = try? ProcessWatch(monitor, loop: loop, onEnd: check) else { return check() }
        watched.withLock { $0[id]?.monitor = watch }
    }

    /// Calls `onEvent` when conmon notes that the container is out of memory. The container may go on.
    func watchMemory(of id: String, onEvent: @escaping @Sendable () -> Void) {
        let paths = ContainerPaths(id: id, directories: directories)
        let look = { @Sendable in if Files.exists(paths.outOfMemoryFile) { onEvent() } }
        // Without the watch, the event comes with the container's end.
        try? folders.add(paths.persistDirectory, events: IN_CREATE) { _ in look() }
        look()
    }

    /// The code in a container's exit file; nil if there is no such file.
    func code(of id: String) -> Int32? {
        (try? Files.readText(exitFile(id), limit: 64)).flatMap { Int32($0.trimmed) }
    }

    /// When conmon wrote the exit file, which may be long ago if the daemon was down. The present time if there is no file.
    func time(of id: String) -> Timestamp {
        var status = stat()
        let now = loop.time.wall
        guard stat(exitFile(id), &status) == 0 else { return now }
        return min(now, Timestamp(seconds: Int64(status.st_mtim.tv_sec), nanoseconds: Int32(status.st_mtim.tv_nsec)))
    }

    /// Whether the first process has ended and conmon has not reported it yet.
    func awaitsMonitor(_ id: String) -> Bool { watched.withLock { $0[id].map { $0.process == nil } ?? false } }

    private func exitFile(_ id: String) -> String { ContainerPaths(id: id, directories: directories).exitFile }

    /// The file of a container that is not watched is ignored. After a failed start it only says how the remains were killed.
    private func reportFile(_ id: String) {
        if let code = code(of: id) { report(id, code, nil) }
    }

    private func report(_ id: String, _ code: Int32, _ error: String?) {
        guard let ended = watched.withLock({ $0.removeValue(forKey: id) }) else { return }
        ended.process?.cancel()
        ended.monitor?.cancel()
        ended.onEnd(code, error)
    }

    private func processEnded(_ run: ContainerLife.Run, of id: String, periods: Int = ExitWatcher.periods) {
        // The container may have been started again since.
        guard watched.withLock({ $0[id]?.run == run }) else { return }
        watched.withLock { $0[id]?.process.take() }?.cancel()
        if let code = code(of: id) { return report(id, code, nil) }
        guard periods == Self.periods || periods > 0 && run.monitor?.isAlive == true else {
            return report(id, 137, "the monitor of the container was lost, exit code unknown")
        }
        loop.schedule(after: Self.grace) { [weak self] in self?.processEnded(run, of: id, periods: periods - 1) }
    }
}
