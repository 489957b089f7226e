import Engine
import Platform

/// An engine whose containers run, as their monitors' command lines tell of it.
struct MonitoredEngine: Equatable {
    let id: String
    let dataDirectory: String

    /// False if the data directory was deleted or belongs to another engine by now.
    var ownsItsData: Bool { EngineID.existing(in: dataDirectory) == id }

    /// The engines whose monitors report to this run directory. The processes are searched, not the control groups: there may be
    /// thousands of those, left by engines that are gone.
    static func all(in runDirectory: String) -> [MonitoredEngine] {
        var directories: [String: String] = [:]
        for monitor in RunningProcess.all() where monitor.value(of: "--exit-dir") == "\(runDirectory)/exits" {
            guard monitor.sharesMounts, let directory = monitor.value(of: "-b").flatMap(dataDirectory),
                let id = engine(of: monitor)
            else { continue }
            directories[id] = directory
        }
        return directories.sorted { $0.key < $1.key }.map { MonitoredEngine(id: $0.key, dataDirectory: $0.value) }
    }

    /// The engine of a monitor, from its control group `/martlet/ENGINE/monitor-ID`.
    private static func engine(of monitor: RunningProcess) -> String? {
        let groups = (try? Files.readText("/proc/\(monitor.pid)/cgroup", limit: 65_536)) ?? ""
        return groups.split(byte: "\n").lazy.compactMap { line -> String? in
            // Number, controllers, path.
            let path = line.split(byte: ":", maxSplits: 2, omittingEmptySubsequences: false).last ?? ""
            guard path.hasPrefix(NodeEngine.cgroupRoot + "/") else { return nil }
            return path.dropFirst(NodeEngine.cgroupRoot.count + 1).split(byte: "/").first.map(String.init)
        }.first
    }

    /// A bundle is `DATA-DIRECTORY/containers/ID`.
    private static func dataDirectory(of bundle: String) -> String? {
        let containers = Files.parent(of: bundle)
        return containers.hasSuffix("/containers") ? Files.parent(of: containers) : nil
    }
}
