import Glibc
import Platform

/// What `start` and `delete` of the known runtimes do is little, but another process takes 10 ms: it is done here. Both keep a container's
/// first process waiting at a fifo, and remove that one to say that the container has begun.
///
/// Source: runc, libcontainer/container_linux.go (`exec`), standard_init_linux.go and state_linux.go (`destroy`), since 1.0; crun,
/// src/libcrun/status.c and container.c, since 1.0.
extension OCIRuntime {
    private static let releaseTimeout: Duration = .seconds(5)

    private func fifo(_ id: String) -> String { "\(root)/\(id)/exec.fifo" }

    /// Lets a container's first process go on. False if the runtime is another one, or has to say what is wrong.
    func release(_ id: String, process: ProcessIdentity?) async throws -> Bool {
        let path = fifo(id)
        guard kind == .runc || kind == .crun, Files.exists(path) else { return false }
        return kind == .runc ? try await readToken(path) : try await writeToken(path, to: process)
    }

    /// runc's process waits until somebody reads what it writes.
    private func readToken(_ path: String) async throws -> Bool {
        // Opened for both, it neither blocks nor ends before the other side is there.
        let fifo = try PipeEnd(owning: Files.open(path, O_RDWR | O_NONBLOCK), for: .readable, loop: loop)
        let timer = loop.schedule(after: Self.releaseTimeout) { fifo.close() }
        defer { timer.cancel() }
        guard try await !fifo.read(upTo: 1).isEmpty else { return false }
        // As long as it is there, runc takes the container for one that was only created.
        try Files.unlink(path)
        return true
    }

    /// crun's process waits in select(2) and then reads. It has the fifo open as long as it lives.
    private func writeToken(_ path: String, to process: ProcessIdentity?) async throws -> Bool {
        // If the fifo is opened while the process enters select(2), Linux can report a hang-up. The read then fails with EAGAIN, and
        // the process exits. This cannot happen once it sleeps.
        if let process, process.isBusy {
            try await runOnThread(named: "release") {
                for _ in 0..<Conmon.creationTimeout.nanoseconds / 1_000_000 {
                    guard process.isBusy else { return }
                    usleep(1_000)
                }
            }
        }
        guard let fifo = try? Files.open(path, O_WRONLY | O_NONBLOCK) else { return false }
        try Files.unlink(path)
        return (try? Files.write(fifo.rawValue, [0])) != nil
    }

    /// Removes what is left of a container that has ended. False if the runtime has to do it: it is another one, the container has not
    /// begun, or processes are left in its control group. Blocks.
    func forget(_ id: String, _ cgroups: Cgroups, group: String) throws -> Bool {
        guard kind == .runc || kind == .crun, !Files.exists(fifo(id)), cgroups.remove(group) else { return false }
        try removeTree("\(root)/\(id)")
        return true
    }
}
