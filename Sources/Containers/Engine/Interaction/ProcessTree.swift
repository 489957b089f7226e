import Glibc
import Platform

/// A process and all that descend from it.
struct ProcessTree {
    /// A container's first process often reaps nobody: what dies as an orphan stays as a zombie. So children die before their parents,
    /// who get this long to reap them, not counting the time in which they wait for a processor.
    private static let reapTime: Duration = .milliseconds(100)
    /// The same with that time: a busy machine may give a process no turn for long.
    private static let patience: Duration = .seconds(3)
    private static let rounds = 64

    let root: ProcessIdentity

    /// Ends all of them. Blocks.
    func kill() {
        // Kept, because those whose parent ends are found below the root no more.
        var identities = [root]
        var known: Set<Int32> = [root.pid]
        for _ in 0..<Self.rounds {
            let parents = Self.parents()
            let below = Self.descendants(of: root.pid, parents)
            identities += below.filter { known.insert($0).inserted }.compactMap(ProcessIdentity.init(pid:))
            let ended = Self.endChildless(identities.filter { $0 == root || below.contains($0.pid) }, parents)
            if ended.contains(root.pid) || !Self.areReaped(ended) { break }
        }
        for process in identities.reversed() { process.signal(SIGKILL) }
    }

    /// Kills those that have no children, and says which. They are stopped before: one that starts a child at this very moment would leave
    /// it behind.
    private static func endChildless(_ processes: [ProcessIdentity], _ parents: [Int32: Int32]) -> [Int32] {
        let former = Set(parents.values)
        let leaves = processes.filter { !former.contains($0.pid) }
        for process in leaves { process.signal(SIGSTOP) }
        let deadline = ContinuousClock.now + patience
        while leaves.contains(where: { isRunning($0.pid) }), ContinuousClock.now < deadline { usleep(200) }
        let present = Set(Self.parents().values)
        for process in leaves { process.signal(present.contains(process.pid) ? SIGCONT : SIGKILL) }
        return leaves.map(\.pid).filter { !present.contains($0) }
    }

    private static func areReaped(_ processes: [Int32]) -> Bool {
        let start = ContinuousClock.now
        for pid in processes {
            var idleSince = ContinuousClock.now
            while let (state, parent) = look(at: pid) {
                let now = ContinuousClock.now
                if state != "Z" || look(at: parent)?.state == "R" { idleSince = now }
                if now > idleSince + reapTime || now > start + patience { return false }
                usleep(200)
            }
        }
        return true
    }

    /// The parent of every process that is no zombie.
    private static func parents() -> [Int32: Int32] {
        var result: [Int32: Int32] = [:]
        for name in (try? Files.list("/proc")) ?? [] {
            guard let pid = Int32(name), let (state, parent) = look(at: pid), state != "Z" else { continue }
            result[pid] = parent
        }
        return result
    }

    /// Whether it can still start others.
    private static func isRunning(_ pid: Int32) -> Bool {
        look(at: pid).map { !["T", "Z", "X"].contains($0.state) } ?? false
    }

    /// proc(5), `stat`; nil if there is no such process.
    private static func look(at pid: Int32) -> (state: Substring, parent: Int32)? {
        guard let text = try? Files.readText("/proc/\(pid)/stat", limit: 4096), let close = text.lastIndex(byte: ")")
        else { return nil }
        let fields = text[text.utf8.index(after: close)...].split(byte: " ", maxSplits: 2)
        guard fields.count > 2, let parent = Int32(fields[1]) else { return nil }
        return (fields[0], parent)
    }

    /// Nearer ones first.
    static func descendants(of root: Int32, _ parents: [Int32: Int32]) -> [Int32] {
        var found: [Int32] = []
        var level: Set<Int32> = [root]
        while !level.isEmpty, found.count <= parents.count {
            level = Set(parents.filter { level.contains($0.value) }.map(\.key))
            found += level.sorted()
        }
        return found
    }
}
