import Model
import Platform

/// The leases of a node, in its run directory: for each lineage the end of its lease, and the control groups of the containers that use it.
/// The daemon writes them, and `LeaseGuard` reads them.
struct LeaseFiles: Sendable {
    private static let boot = ((try? Files.readText("/proc/sys/kernel/random/boot_id", limit: 256)) ?? "").trimmed

    let directory: String

    /// Locked by the running guard.
    var lock: String { directory + "/guard.lock" }

    /// The end of each lease by the monotonic clock, by lineage.
    var ends: [String: Duration] {
        ((try? Files.list(directory)) ?? []).reduce(into: [:]) { $0[$1] = end(of: $1) }
    }

    /// Nil if the volume has no lease. One that cannot be read, or is of a former boot, has ended.
    func end(of lineage: String) -> Duration? {
        guard Files.exists(endFile(lineage)) else { return nil }
        let words = ((try? Files.readText(endFile(lineage), limit: 256)) ?? "").words
        return words.count == 2 && words[0] == Self.boot ? .nanoseconds(Int64(words[1]) ?? 0) : .zero
    }

    func setEnd(of lineage: String, to end: Duration?) throws {
        guard let end else { return try Files.unlink(endFile(lineage)) }
        try Files.createDirectories("\(directory)/\(lineage)", mode: 0o700)
        try Files.write(endFile(lineage) + ".new", Array("\(Self.boot) \(end.nanoseconds)".utf8))
        try Files.rename(endFile(lineage) + ".new", to: endFile(lineage))
    }

    func cgroups(using lineage: String) -> [String] {
        ((try? Files.list(users(lineage))) ?? []).compactMap {
            try? Files.readText("\(users(lineage))/\($0)", limit: 4_096)
        }
        .filter { !$0.isEmpty }
    }

    func setCgroup(of containerID: String, using lineage: String, to cgroup: String?) throws {
        guard let cgroup else { return containerID.isEmpty ? () : try Files.unlink("\(users(lineage))/\(containerID)") }
        try Files.createDirectories(users(lineage), mode: 0o700)
        try Files.write("\(users(lineage))/\(containerID)", Array(cgroup.utf8))
    }

    private func endFile(_ lineage: String) -> String { "\(directory)/\(lineage)/end" }
    private func users(_ lineage: String) -> String { "\(directory)/\(lineage)/containers" }
}
