internal import CLinux
internal import Glibc

extension ChildProcess {
    /// Runs a short command to its end in the calling thread's namespaces, and blocks that thread.
    ///
    /// - Parameter limit: the most bytes that are kept of its output.
    /// - Returns: how it ended, and what it wrote to its standard output and error.
    /// - Throws: `SystemError`: ENOENT where there is no such program, ETIMEDOUT where it was killed for taking too long.
    public static func output(
        of command: Command, input: [UInt8] = [], limit: Int, timeout: Duration = .seconds(30)
    ) throws -> (status: ExitStatus, text: String) {
        var command = command
        if !input.isEmpty { command.descriptors[0] = try pipe(holding: input) }
        defer { if !input.isEmpty, let descriptor = command.descriptors[0] { _ = close(descriptor) } }
        var ends: [Int32] = [-1, -1]
        try checked(cl_pipe2(&ends, O_CLOEXEC), "pipe2")
        let reader = Descriptor(owning: ends[0])
        command.descriptors[1] = ends[1]
        command.descriptors[2] = ends[1]
        let started = Result { try start(command) }
        _ = close(ends[1])
        let pidfd = Descriptor(owning: try started.get().pidfd)
        let deadline = ContinuousClock.now + timeout
        var bytes: [UInt8] = []
        var isTimedOut = false
        while true {
            guard wait(for: reader.rawValue, until: deadline) else {
                isTimedOut = true
                cl_pidfd_send_signal(pidfd.rawValue, SIGKILL)
                break
            }
            let piece = try Files.read(reader.rawValue, upTo: 64 << 10)
            if piece.isEmpty { break }
            bytes += piece.prefix(max(0, limit - bytes.count))
        }
        // It may have closed its output and go on.
        if !isTimedOut, !wait(for: pidfd.rawValue, until: deadline) {
            isTimedOut = true
            cl_pidfd_send_signal(pidfd.rawValue, SIGKILL)
        }
        // One that somebody else has reaped left no status.
        var code = Int32(CLD_EXITED)
        var value: Int32 = 255
        while cl_wait_pidfd(pidfd.rawValue, &code, &value) == 0 {
            _ = wait(for: pidfd.rawValue, until: .now + .seconds(1))
        }
        if isTimedOut { throw SystemError(errno: ETIMEDOUT, call: "wait", subject: command.executable) }
        return (code == CLD_EXITED ? .exited(value) : .signaled(value), String(decoding: bytes, as: UTF8.self))
    }

    /// False if the descriptor has nothing to read before the deadline.
    private static func wait(for descriptor: Int32, until deadline: ContinuousClock.Instant) -> Bool {
        while true {
            let left = max(.zero, deadline - .now) / .milliseconds(1)
            var request = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
            let count = poll(&request, 1, Int32(min(left.rounded(.up), 3_600_000)))
            if count != 0 && !(count < 0 && errno == EINTR) { return true }
            if count == 0 { return false }
        }
    }

    /// The reading end of a pipe that is enlarged to hold all these bytes. The caller closes it.
    private static func pipe(holding bytes: [UInt8]) throws -> Int32 {
        // F_SETPIPE_SZ, which glibc declares only for _GNU_SOURCE.
        let setSize: Int32 = 1031
        var ends: [Int32] = [-1, -1]
        try checked(cl_pipe2(&ends, O_CLOEXEC), "pipe2")
        defer { _ = close(ends[1]) }
        do {
            try checked(fcntl(ends[1], setSize, Int32(clamping: bytes.count)), "fcntl", "F_SETPIPE_SZ")
            try Files.write(ends[1], bytes)
        } catch {
            _ = close(ends[0])
            throw error
        }
        return ends[0]
    }
}
