import Platform

/// Tells whether a database server has finished initializing its data.
///
/// The entrypoint scripts of the official images run a temporary server for that, which passes checks such as `pg_isready`. It listens
/// only on a socket or a loopback address, and the script replaces itself with the real server at its end. Each of the three signs can
/// also stay away for good: with a wrong health check, a server without TCP, or a script that remains the parent. So two are enough.
struct DatabaseStartup {
    /// Until this age, a container's first process may still be the runtime's.
    private static let launchTime: Duration = .seconds(1)

    /// True also without a health check.
    var isHealthy: Bool
    /// Whether it accepts connections from other containers.
    var isListening: Bool
    /// Whether it has no entrypoint script, or that has replaced itself.
    var hasLeftScript: Bool

    var isFinished: Bool { [isHealthy, isListening, hasLeftScript].count { $0 } >= 2 }

    /// Keeps `isHealthy` only if the real server has passed the last check. An earlier one may have reached the temporary server.
    mutating func confirmHealth(by check: ContainerHealth.Check?, after scriptEnd: Timestamp) {
        isHealthy = isHealthy && check.map { $0.code == 0 && $0.start >= scriptEnd } == true
    }

    /// Whether a command line names an entrypoint script.
    static func namesScript(_ words: [String]) -> Bool { words.contains { $0.cut(bytes: "entrypoint").after != nil } }

    /// Whether the main process of a container is no entrypoint script. False if that is not known. Blocks.
    static func hasLeftScript(pid: Int32, age: Duration) -> Bool {
        let command = { (pid: String) in (try? Files.readText("/proc/\(pid)/cmdline")) ?? "" }
        var main = command("\(pid)")
        // An init process keeps the whole command as its own arguments.
        if main.hasPrefix(bytes: RuntimeConfigurationBuilder.initPath) {
            let child = (try? Files.readText("/proc/\(pid)/task/\(pid)/children"))?.split(byte: " ").first
            main = child.map { command(String($0)) } ?? ""
        }
        // The clock may have been set back.
        return (age >= launchTime || age < .zero) && !main.isEmpty && !namesScript([main])
    }
}
