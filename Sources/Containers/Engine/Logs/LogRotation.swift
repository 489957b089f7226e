import CLinux
import DockerAPI
import Glibc
import Platform

/// Keeps the log of one running container within its limits, without losing a line.
///
/// conmon's own limit (`--log-size-max`) empties the file. It also opens a new file when it is told to on its control fifo, and
/// renames that over the old one. So the old file gets a second name first, and conmon is told then: at each moment, every line is
/// in a file with a name. conmon ends where it cannot make the new file, and its container with it: the file is made for it.
///
/// All calls block for a moment, as the log's folder does.
struct LogRotation: Sendable {
    /// Between two looks at a log that grows slowly, and at one that is full at once.
    static let longestPause: Duration = .seconds(1)
    static let shortestPause: Duration = .milliseconds(50)
    /// `REOPEN_LOGS_EVENT` of conmon's ctrl.c, with the two numbers that every command has.
    static let reopen = "2 0 0\n"

    let log: ContainerLog
    let limits: LogLimits
    /// conmon's control fifo.
    let control: String
    /// Whether the last look failed: said once.
    var hasFailed = false
    /// The file that conmon was told to leave.
    private var left: UInt64?
    private var seen: (inode: UInt64, bytes: Int64, at: Int64)?

    init(log: ContainerLog, limits: LogLimits, control: String) {
        self.log = log
        self.limits = limits
        self.control = control
    }

    /// Looks once, and has a new file begun where this one is full.
    ///
    /// - Parameter now: monotonic time in nanoseconds.
    /// - Returns: how long the next look can wait: until the file is full, if as much is written as lately.
    mutating func look(at now: Int64) throws(SystemError) -> Duration {
        guard let file = try LogFile(log.path) else { return Self.longestPause }
        let bytes = try file.size()
        defer { seen = (file.inode, bytes, now) }
        if let left, left != file.inode {
            self.left = nil
            try trim()
        }
        if bytes >= limits.bytesPerFile, left != file.inode { try rotate(file) }
        guard let seen, now > seen.at else { return Self.longestPause }
        let grown = seen.inode == file.inode ? bytes - seen.bytes : bytes
        guard grown > 0 else { return Self.longestPause }
        let room = left == file.inode ? limits.bytesPerFile : max(0, limits.bytesPerFile - bytes)
        let pause = Double(room) * Double(now - seen.at) / Double(grown)
        return min(Self.longestPause, max(Self.shortestPause, .nanoseconds(Int64(min(pause, 1e12)))))
    }

    private mutating func rotate(_ file: LogFile) throws(SystemError) {
        let fifo: Descriptor
        do { fifo = try Files.open(control, O_WRONLY | O_NONBLOCK) } catch {
            // conmon has ended: nothing more is written.
            if error.errno == ENXIO || error.errno == ENOENT { return }
            throw error
        }
        if limits.files > 1 {
            if LogFile.inode(log.path(ofAge: 1)) == file.inode {
                // An earlier daemon ended in the middle of this. Told twice, conmon would replace the new file too.
                var waiting: Int32 = 0
                try checked(cl_ioctl_pointer(fifo.rawValue, UInt(FIONREAD), &waiting), "ioctl", control)
                guard waiting == 0 else { return }
            } else {
                try makeRoom()
                try checked(link(log.path, log.path(ofAge: 1)), "link", log.path)
            }
        }
        _ = try Files.open(log.path + ".tmp", O_WRONLY | O_CREAT, mode: 0o600)
        try Files.write(fifo.rawValue, Array(Self.reopen.utf8), control)
        left = file.inode
    }

    /// A container can write much more than a file's limit between two looks. Where the older files have a whole file too much, their
    /// oldest bytes are cut off: the disk gets the space back, and the rest stays at its place in the file.
    private func trim() throws(SystemError) {
        var older: [(path: String, start: Int64, end: Int64)] = []
        for path in (1..<max(1, limits.files)).map(log.path(ofAge:)) {
            if let file = try LogFile(path) { older.append((path, file.start(), try file.size())) }
        }
        let limit = limits.bytesPerFile.multipliedReportingOverflow(by: Int64(limits.files - 1))
        guard !limit.overflow, older.reduce(0, { $0 + $1.end - $1.start }) - limits.bytesPerFile > limit.partialValue
        else { return }
        var room = limit.partialValue
        for file in older {
            let kept = min(room, file.end - file.start)
            room -= kept
            if kept == 0 {
                try Files.unlink(file.path)
            } else if file.end - kept > file.start {
                let descriptor = try Files.open(file.path, O_WRONLY)
                // A file system that cannot do it keeps them.
                _ = cl_punch_hole(descriptor.rawValue, 0, file.end - kept)
            }
        }
    }

    /// Moves older files on by one number, up to the first that is free; where none is, the oldest goes.
    private func makeRoom() throws(SystemError) {
        let oldest = limits.files - 1
        let free = (1...oldest).first { !Files.exists(log.path(ofAge: $0)) }
        if free == nil { try Files.unlink(log.path(ofAge: oldest)) }
        for age in stride(from: free ?? oldest, to: 1, by: -1) {
            try Files.rename(log.path(ofAge: age - 1), to: log.path(ofAge: age))
        }
    }
}
