import DockerAPI
import Platform

/// Meaning of a runtime's message about a program that could not be started. Docker's command line derives its exit
/// code from the same words (docker/cli, container/run.go).
enum StartFailure {
    private static let missing = ["executable file not found", "no such file or directory"]
    private static let unusable = ["permission denied", "is a directory"]

    /// What is wrong with the program; nil where this node is to blame.
    static func reason(_ message: String) -> ErrorReason? {
        if missing.contains(where: { message.contains($0) }) { return .programNotFound }
        return unusable.contains { message.contains($0) } ? .programNotExecutable : nil
    }

    /// A message of crun about a program in the words of runc, which clients look for.
    static func inFamiliarWords(_ message: String) -> String {
        if let name = message.cut(bytes: "executable file `").after?.cut(bytes: "` not found").before {
            let reason =
                name.contains(byte: "/")
                ? "stat \(name): no such file or directory" : "executable file not found in $PATH"
            return "exec: \"\(name)\": \(reason)"
        }
        // crun 1.21 and newer name the program, and say why it cannot be run.
        for ending in ["` exists but it is not executable", "` is not a regular file"] {
            if let parts = message.cut(bytes: "the path `").after?.cut(bytes: ending), parts.after != nil {
                return "exec: \"\(parts.before)\": permission denied"
            }
        }
        // Older versions have one message, also for a directory.
        return message.hasPrefix("open executable: ") ? "exec: permission denied" : message
    }

    /// 127 where the program is missing, 126 where it cannot be run.
    static func exitCode(_ message: String) -> Int32 { missing.contains { message.contains($0) } ? 127 : 126 }

    /// The same of a container's first program; 128 where something else is to blame (moby, daemon/start.go).
    static func containerExitCode(_ message: String) -> Int32 { reason(message) == nil ? 128 : exitCode(message) }
}
