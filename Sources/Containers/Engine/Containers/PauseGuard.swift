import CLinux
import Glibc
import Platform

/// A process that resumes a paused container when its input ends: at the end of the daemon, or when this object is released.
public final class PauseGuard: Sendable {
    /// The delay lets a pause finish that the daemon had begun.
    private static let script = #"read -r _; sleep 1; exec "$@""#

    private let input: Descriptor
    private let process: ChildProcess

    init(_ id: String, _ runtime: OCIRuntime) throws {
        var ends: [Int32] = [-1, -1]
        try checked(cl_pipe2(&ends, O_CLOEXEC), "pipe2")
        defer { close(ends[0]) }
        let input = Descriptor(owning: ends[1])
        let resume = runtime.command(["resume", id])
        var command = ChildProcess.Command("/bin/sh", ["-c", Self.script, "sh", resume.executable] + resume.arguments)
        (command.descriptors, command.isSessionLeader) = ([0: ends[0]], true)
        process = try ChildProcess.spawn(command, loop: runtime.loop)
        self.input = input
    }

    /// Ends the process, which leaves the container as it is.
    public func dismiss() { process.killSession() }
}
