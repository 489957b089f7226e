import Glibc
import Platform

/// How much time the machine's processors have had, idle or not.
struct ProcessorTime: Sendable, Equatable {
    /// Nanoseconds of all processors together.
    var total: UInt64 = 0
    /// Of these, those in which nothing ran.
    var idle: UInt64 = 0
    var processors = 0

    /// As of now. Blocks.
    static func now() -> ProcessorTime { ProcessorTime((try? Files.readText("/proc/stat", limit: 16 << 20)) ?? "") }

    /// Reads /proc/stat (proc(5)).
    init(_ text: String) {
        for line in text.split(byte: "\n") {
            guard line.hasPrefix("cpu") else { break }
            if line.hasPrefix("cpu ") {
                // User, nice, system, idle, waiting, interrupts: in hundredths of a second (USER_HZ).
                let ticks = line.split(byte: " ").dropFirst().prefix(7).compactMap { UInt64($0) }
                total = ticks.reduce(0, &+) &* 10_000_000
                idle = ticks.dropFirst(3).prefix(2).reduce(0, &+) &* 10_000_000
            } else {
                processors += 1
            }
        }
    }

    static let memoryOfHost = UInt64(max(0, sysconf(Int32(_SC_PHYS_PAGES)))) * UInt64(getpagesize())
}
