public import Engine
import Platform

extension Worker {
    private static let killInterval = Duration.seconds(5)

    /// Reports the processes of running tasks that the kernel kills for lack of memory. Runs until it is cancelled.
    ///
    /// It polls one counter of the host, and reads those of all containers only when that has changed.
    public func reportMemoryKills(in engine: ContainerEngine) async {
        var knownTotal: Int?
        var kills: [String: MemoryKills] = [:]
        await ControlLoop(to: "report kills for lack of memory", on: loop.time).run {
            let total = MemoryKills.hostTotal
            kills = await engine.memoryKills(among: total != nil && total == knownTotal ? Array(kills.keys) : nil)
            knownTotal = total
            for taskID in kills.isEmpty ? [] : machines.keys.sorted() {
                if let own = kills[Self.containerID(taskID)] { handle(.memoryKills(own), of: taskID) }
            }
            return Self.killInterval
        }
    }
}
