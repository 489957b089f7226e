import Platform

/// How much is left of a limited resource of a host: bytes, inodes, processes or tracked connections.
package struct Supply: Sendable, Equatable {
    package var free: UInt64
    package var total: UInt64
}

extension Supply {
    /// Nil if a figure is unknown.
    init?(used: UInt64?, of total: UInt64?) {
        guard let used, let total else { return nil }
        self.init(free: total - min(used, total), total: total)
    }

    /// The host's memory, from the text of /proc/meminfo.
    init?(meminfo: String) {
        let head = meminfo.lines.prefix(3)
        guard let total = Self.value("MemTotal:", in: head), let free = Self.value("MemAvailable:", in: head),
            free <= total, total < 1 << 50
        else { return nil }
        self.init(free: free << 10, total: total << 10)
    }

    /// The host's processes and threads, from the text of /proc/loadavg.
    init?(loadavg: String, limit: UInt64?) {
        self.init(used: loadavg.cut(byte: "/").after?.words.first.flatMap { UInt64($0) }, of: limit)
    }

    /// The memory of a control group, from the text of its `memory.stat`. Caches that the kernel can drop count as free.
    ///
    /// Version 1 does not say how much of its kernel memory is cache, so only the memory of processes counts there.
    init?(memoryStat: String, usage: UInt64, limit: UInt64) {
        let lines = memoryStat.lines[...]
        let sum = { (keys: [String]) -> UInt64? in
            let values = keys.compactMap { Self.value($0, in: lines) }.filter { $0 < 1 << 60 }
            return values.count == keys.count ? values.reduce(0, +) : nil
        }
        let cache = sum(["active_file", "inactive_file", "slab_reclaimable"])
        self.init(used: cache.map { usage - min($0, usage) } ?? sum(["total_rss", "total_shmem"]), of: limit)
    }

    private static func value(_ key: String, in lines: ArraySlice<Substring>) -> UInt64? {
        let prefix = key + " "
        for line in lines {
            if let rest = line.after(bytes: prefix) { return rest.words.first.flatMap { UInt64($0) } }
        }
        return nil
    }
}
