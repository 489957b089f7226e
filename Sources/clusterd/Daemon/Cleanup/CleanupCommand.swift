import Agent
import Engine
import Glibc
import Platform
import Volumes

/// `clusterd cleanup`: stops this node's containers and removes what the stopped daemon left on the host.
public enum CleanupCommand {
    /// The text of `clusterd cleanup --help`.
    public static let usage = """
        Usage: clusterd cleanup [FLAGS]

        Stop this node's containers and remove everything that clusterd created on the host: network interfaces,
        firewall rules, mounts, control groups, the name resolver and the files in the run directory.

        The data directory stays: images, stopped containers and the node's cluster membership. The next start of clusterd
        continues from there. Stop the daemon first, and pass the flags that it was started with. Only these matter:
          --data-dir PATH, --run-dir PATH, --runtime NAME, --config FILE

        Removing the Debian package runs this command. An update needs none: containers keep running.
        """

    /// How long the runtime has to give back what it holds of an ended container.
    private static let settling = Duration.seconds(5)
    private static let settlingPoll = Duration.milliseconds(20)

    /// Runs with the arguments after `cleanup`; the exit code.
    public static func run(arguments: [String]) async -> Int32 {
        if let first = arguments.first, ["--help", "-h", "help"].contains(first) {
            say(usage)
            return 0
        }
        do {
            let configuration = try DaemonConfiguration(arguments: arguments)
            // What the engine says at work is for the daemon's log.
            Logger.level = configuration.logLevel == .info ? .warning : configuration.logLevel
            Logger.format = configuration.logFormat
            return try await run(configuration) ? 0 : 1
        } catch {
            say("clusterd cleanup: \(error)", on: STDERR_FILENO)
            return error is ConfigurationError ? 64 : 1
        }
    }

    private static func say(_ text: String, on descriptor: Int32 = STDOUT_FILENO) {
        try? Files.write(descriptor, Array("\(text)\n".utf8), "standard output")
    }

    private static func run(_ configuration: DaemonConfiguration) async throws -> Bool {
        let instance = try lock(configuration.dataDirectory)
        let leftovers = HostLeftovers(configuration)
        if let id = EngineID.existing(in: configuration.dataDirectory) {
            await stopContainers(of: id, configuration)
        }
        let problems = try await runOnThread(named: "cleanup") { leftovers.removeAll() }
        withExtendedLifetime(instance) {}
        return problems.isEmpty
    }

    /// Nil if there is no data directory, and so nothing to lock.
    private static func lock(_ directory: String) throws -> InstanceLock? {
        guard Files.isDirectory(directory) else { return nil }
        do { return try InstanceLock(directory: directory) } catch is ConfigurationError {
            throw ConfigurationError(
                "clusterd is running on \(directory). Run 'systemctl stop clusterd' first")
        }
    }

    /// Stops each container by its own signal, so that it can save its work. Those that this fails for are killed later.
    private static func stopContainers(of engineID: String, _ configuration: DaemonConfiguration) async {
        let log = Logger("cleanup")
        do {
            let loop = try EventLoop(name: "cleanup", time: SystemTime())
            var settings = NodeEngine.Configuration(
                engineID: engineID, dataDirectory: configuration.dataDirectory,
                runDirectory: configuration.runDirectory)
            settings.runtime = configuration.runtime
            let host = VolumeHost(settings) { false }
            settings.volumeDrivers = VolumeDrivers(host, loop: loop).byName
            let engine = try await NodeEngine.open(settings, loop: loop).containers
            let running = await engine.list().filter { $0.state == .running }
            guard !running.isEmpty else { return }
            say("stopping \(running.count) containers")
            await engine.stopAll()
            let held = "\(configuration.runDirectory)/runtime"
            try await loop.time.poll(every: settlingPoll, within: settling) { try Files.list(held).isEmpty }
        } catch {
            log.warning("containers cannot be stopped one by one: killing them", ["reason": "\(error)"])
        }
    }
}
