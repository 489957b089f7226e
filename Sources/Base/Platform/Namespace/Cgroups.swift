internal import Glibc

/// The control groups of this machine: version 1 (with or without 2 beside it) or version 2 alone.
///
/// Source: cgroups(7); kernel, Documentation/admin-guide/cgroup-v2.rst.
public struct Cgroups: Sendable, Hashable {
    /// Where version 2 is mounted, if it is.
    public let unified: String?
    /// Where each controller of version 1 is mounted: `memory`, `pids`, `name=systemd`.
    public let controllers: [String: String]

    /// The control groups that this process sees.
    public static let system = Cgroups(
        mountInfo: (try? Files.readText("/proc/self/mountinfo", limit: 64 << 20)) ?? "")

    private static let usualPlace = "/sys/fs/cgroup"

    /// Reads the lines of /proc/PID/mountinfo (proc(5)). Malformed ones are skipped.
    public init(mountInfo: String) {
        var unified: String?
        var controllers: [String: String] = [:]
        for line in mountInfo.split(byte: "\n") {
            let (first, second) = line.cut(bytes: " - ")
            let (before, after) = (first.split(byte: " "), second?.split(byte: " ") ?? [])
            guard before.count > 4, after.count > 2 else { continue }
            let path = String(before[4])
            if after[0] == "cgroup2" {
                if unified == nil || path == Self.usualPlace { unified = path }
            } else if after[0] == "cgroup" {
                for option in after[2].split(byte: ",") where Self.isController(option) {
                    if controllers[String(option)] == nil { controllers[String(option)] = path }
                }
            }
        }
        self.unified = unified
        self.controllers = controllers
    }

    private static func isController(_ option: Substring) -> Bool {
        !["rw", "ro", "xattr", "clone_children", "noprefix", "relatime"].contains(option)
            && !option.hasPrefix("release_agent=")
    }

    /// Whether controllers are those of version 2. A program may have mounted one of version 1 beside it, such as `net_cls`: the
    /// folder that everybody looks at decides, as for container runtimes.
    public var isUnified: Bool { unified == Self.usualPlace || (unified != nil && controllers.isEmpty) }

    /// Makes a group in the hierarchies that account for memory and processes. If both versions are mounted, also in version 2, by which
    /// systemd knows the processes of a unit. In version 1 its processes share processor time with those of the daemon: all groups
    /// below one get no more than a single process beside it, so that on a busy machine containers would take seconds to start.
    ///
    /// - Returns: its folders (see `ChildProcess.Command`).
    public func makeAccountingGroups(_ group: String) throws(SystemError) -> [String] {
        let former = isUnified ? [] : ["name=systemd", "memory", "pids"].map { controllers[$0] }
        let folders = Set((former + [unified]).compactMap(\.self)).sorted().map { $0 + group }
        for folder in folders { try Files.createDirectories(folder) }
        return folders
    }

    /// A control file's content, such as `memory.limit_in_bytes` of controller `memory`; on version 2 the controller
    /// does not matter. Nil if it cannot be read.
    public func read(_ group: String, controller: String, file: String) -> String? {
        guard let mountPoint = isUnified ? unified : controllers[controller] else { return nil }
        return (try? Files.readText("\(mountPoint)\(group)/\(file)", limit: 65_536))?.trimmed
    }

    /// Removes a group in every hierarchy; a missing one is fine.
    ///
    /// - Returns: false if a process or another group is still in it.
    @discardableResult
    public func remove(_ group: String) -> Bool {
        var isGone = true
        for folder in everyFolder(of: group) where rmdir(folder) == -1 && errno == EBUSY { isGone = false }
        return isGone
    }

    /// Removes the group of a process that is about to end, and waits for that. Blocks, for a second at most.
    @discardableResult
    public func removeOnceEmpty(_ group: String) -> Bool {
        var pauses = Backoff(from: .microseconds(500), to: .seconds(1))
        while !pauses.isAtLongest {
            if remove(group) { return true }
            usleep(UInt32(pauses.next().nanoseconds / 1_000))
        }
        return remove(group)
    }

    func everyFolder(of group: String) -> [String] {
        Set(controllers.values).union(unified.map { [$0] } ?? []).sorted().map { $0 + group }
    }
}
