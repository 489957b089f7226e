internal import Glibc

/// A group together with all groups below it, in every hierarchy that is mounted.
extension Cgroups {
    /// How often the processes of a group are killed and looked for again, 20 ms apart: ten seconds.
    private static let killRounds = 500

    /// The groups directly below a group, by name, sorted.
    public func children(of group: String) -> [String] {
        let names = everyFolder(of: group).flatMap { folder in
            ((try? Files.list(folder)) ?? []).filter { Files.isDirectory("\(folder)/\($0)") }
        }
        return Set(names).sorted()
    }

    /// The processes of a group and of those below it.
    public func processes(below group: String) -> [Int32] {
        var found: Set<Int32> = []
        for folder in everyFolder(of: group) { Self.collect(folder, into: &found) }
        return found.sorted()
    }

    /// Kills every process of a group and of those below it. Blocks until they have ended.
    ///
    /// - Returns: the processes that did not end in time.
    public func kill(below group: String) -> [Int32] {
        for _ in 0..<Self.killRounds {
            let processes = processes(below: group)
            if processes.isEmpty { return [] }
            for process in processes { Glibc.kill(process, SIGKILL) }
            thaw(group)
            usleep(20_000)
        }
        return processes(below: group)
    }

    /// Removes a group and those below it, as far as they are empty of processes.
    public func removeEmpty(below group: String) {
        for folder in everyFolder(of: group) { Self.removeEmpty(folder) }
    }

    /// Frozen processes of version 1 do not die before they are thawed.
    private func thaw(_ group: String) {
        guard let freezer = controllers["freezer"] else { return }
        for child in [""] + children(of: group).map({ "/" + $0 }) {
            try? Files.writeControl("\(freezer)\(group)\(child)/freezer.state", "THAWED")
        }
    }

    private static func collect(_ folder: String, into found: inout Set<Int32>) {
        let text = (try? Files.readText("\(folder)/cgroup.procs")) ?? ""
        // A process of another process namespace is shown as 0.
        found.formUnion(text.split(byte: "\n").compactMap { Int32($0) }.filter { $0 > 1 })
        for name in (try? Files.list(folder)) ?? [] where Files.isDirectory("\(folder)/\(name)") {
            collect("\(folder)/\(name)", into: &found)
        }
    }

    private static func removeEmpty(_ folder: String) {
        for name in (try? Files.list(folder)) ?? [] where Files.isDirectory("\(folder)/\(name)") {
            removeEmpty("\(folder)/\(name)")
        }
        rmdir(folder)
    }
}
