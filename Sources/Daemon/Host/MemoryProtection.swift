import Glibc
import Platform

/// Keeps the daemon working while its host runs out of memory.
enum MemoryProtection {
    static func apply() {
        // The kernel then kills containers first. Helper programs inherit the value, and containers get their own.
        try? Files.writeControl("/proc/self/oom_score_adj", "-500")
        // Before it kills anything, the kernel drops the pages of programs. A daemon that waits for its own code misses its heartbeats.
        guard mlockall(MCL_CURRENT | MCL_ONFAULT) == 0 else { return }
        // Mappings without a file stay unlocked, because malloc could not return their pages.
        let mappings = ((try? Files.readText("/proc/self/maps")) ?? "").lines.map(\.words)
        for words in mappings where words.count > 4 && words[4] == "0" {
            let bounds = words[0].split(byte: "-").compactMap { UInt($0, radix: 16) }
            if bounds.count == 2 { munlock(UnsafeRawPointer(bitPattern: bounds[0]), Int(bounds[1] - bounds[0])) }
        }
    }
}
