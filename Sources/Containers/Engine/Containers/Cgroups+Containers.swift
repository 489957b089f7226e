import DockerAPI
import Platform

/// Figures and abilities of the kernel's control groups that matter to containers.
extension Cgroups {
    /// Whether the kernel limits the swap that a group uses.
    var limitsSwap: Bool {
        guard isUnified, let unified else {
            return controllers["memory"].map { Files.exists($0 + "/memory.memsw.limit_in_bytes") } ?? false
        }
        // The root has no limits: a group below it shows which there are.
        let groups = (try? Files.list(unified)) ?? []
        let limited = groups.filter { Files.exists("\(unified)/\($0)/memory.max") }
        return limited.isEmpty || limited.contains { Files.exists("\(unified)/\($0)/memory.swap.max") }
    }

    /// Whether groups can have weights for disks.
    var weighsDisks: Bool {
        if isUnified {
            let controllers = unified.flatMap { try? Files.readText($0 + "/cgroup.controllers", limit: 4096) } ?? ""
            return controllers.words.contains("io")
        }
        return controllers["blkio"].map { Files.exists($0 + "/blkio.weight") } ?? false
    }
}

extension HostOptions {
    /// The group that users want above the container's own, from the hierarchy's root; nil for the node's own.
    ///
    /// `batch-night.slice` is a slice of systemd, which is in the slice `batch.slice` (systemd.slice(5)).
    var groupAbove: String? {
        let names = (cgroupParent ?? "").split(byte: "/")
        guard let name = names.first else { return nil }
        guard names.count == 1, name.hasSuffix(".slice"), name != "-.slice" else {
            return "/" + names.joined(separator: "/")
        }
        var (path, above) = ("", "")
        for word in name.dropLast(".slice".count).split(byte: "-") {
            above += above.isEmpty ? String(word) : "-\(word)"
            path += "/\(above).slice"
        }
        return path
    }
}
