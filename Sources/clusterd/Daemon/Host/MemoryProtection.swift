import Glibc
import Platform

/// Keeps the daemon working while its host runs out of memory.
enum MemoryProtection {
    /// An entry of /proc/PID/smaps.
    struct Mapping {
        let start: UInt
        let length: Int
        let hasFile: Bool
        let isWritable: Bool
        /// Whether some pages differ from the file. The loader writes to some mappings before it makes them read-only.
        var hasOwnPages: Bool = true

        /// Whether the kernel can read all its pages from the file again.
        var isRestorable: Bool { hasFile && !isWritable && !hasOwnPages }
    }

    static func apply() {
        // The kernel then kills containers first. Helper programs inherit the value, and containers get their own.
        try? Files.writeControl("/proc/self/oom_score_adj", "-500")
        // Pages that only the start has needed, such as tables of symbols, would stay locked. The others return when they are used.
        for mapping in ownMappings() where mapping.isRestorable {
            madvise(UnsafeMutableRawPointer(bitPattern: mapping.start), mapping.length, MADV_DONTNEED)
        }
        // Before it kills anything, the kernel drops the pages of programs. A daemon that waits for its own code misses its heartbeats.
        guard mlockall(MCL_CURRENT | MCL_ONFAULT) == 0 else { return }
        // Mappings without a file stay unlocked, because malloc could not return their pages.
        for mapping in ownMappings() where !mapping.hasFile {
            munlock(UnsafeRawPointer(bitPattern: mapping.start), mapping.length)
        }
    }

    static func mappings(in smaps: String) -> [Mapping] {
        var mappings: [Mapping] = []
        for line in smaps.lines {
            let words = line.words
            if words == ["Anonymous:", "0", "kB"], !mappings.isEmpty {
                mappings[mappings.count - 1].hasOwnPages = false
            }
            guard words.count > 4 else { continue }
            let bounds = words[0].split(byte: "-").compactMap { UInt($0, radix: 16) }
            guard bounds.count == 2 else { continue }
            mappings.append(
                Mapping(
                    start: bounds[0], length: Int(bounds[1] - bounds[0]), hasFile: words[4] != "0",
                    isWritable: words[1].contains("w")))
        }
        return mappings
    }

    private static func ownMappings() -> [Mapping] { mappings(in: (try? Files.readText("/proc/self/smaps")) ?? "") }
}
