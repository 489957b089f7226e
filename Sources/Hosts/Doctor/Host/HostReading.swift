import Glibc
package import Model
import Platform

/// The measurements of a host at one time, and the rules that find faults in them. Pure.
package struct HostReading: Sendable, Equatable {
    /// A resource is exhausted if less than `percent` of it is free, and less than `amount`.
    private struct Threshold {
        let percent: UInt64
        let amount: UInt64

        /// The node removes old images and logs much earlier.
        static let space = Threshold(percent: 5, amount: 2 << 30)
        static let inodes = Threshold(percent: 2, amount: 10_000)
        static let memory = Threshold(percent: 5, amount: 256 << 20)
        static let processes = Threshold(percent: 5, amount: 1_000)
        static let connections = Threshold(percent: 5, amount: 10_000)
    }

    /// The errors of a broken file system. Others, such as too many open files, say nothing about the disk.
    private static let diskErrors = [EROFS, EIO, EUCLEAN, ESTALE]

    let directory: String
    /// The result of the last check of the disk that has finished.
    package var disk = DiskReading()
    var isDiskHanging = false
    var hostMemory: Supply?
    var containerMemory: Supply?
    var hostProcesses: Supply?
    var containerProcesses: Supply?
    var connections: Supply?

    package init(directory: String, disk: DiskReading) {
        self.directory = directory
        self.disk = disk
    }

    /// At most one fault of each kind. Their texts have no figures, so they stay the same while a fault lasts.
    ///
    /// - Parameter active: the kinds that the node has already. They last until half as much again as their threshold is free.
    package func faults(active: Set<NodeCondition.Kind> = []) -> [HostFault] {
        var faults: [HostFault] = []
        func add(_ kind: NodeCondition.Kind, _ problem: String, _ advice: String) {
            faults.append(HostFault(kind: kind, problem: problem, advice: advice))
        }
        func isLow(_ supply: Supply?, _ threshold: Threshold, _ kind: NodeCondition.Kind) -> Bool {
            guard let supply else { return false }
            let least = min(supply.total / 100 * threshold.percent, threshold.amount)
            return supply.free < (active.contains(kind) ? least + least / 2 : least)
        }

        let name = "the disk of \(directory)"
        let lacksInodes = isLow(disk.inodes, .inodes, .noInodes)
        // A quota, or btrfs without space for metadata, refuses writes although blocks are free.
        let refusesWrites = disk.failure.map { $0.errno == ENOSPC || $0.errno == EDQUOT } ?? false
        if isLow(disk.space, .space, .diskFull) || (refusesWrites && !lacksInodes) {
            add(.diskFull, "\(name) is full or nearly full", HostFault.freeSpace)
        } else if lacksInodes {
            // XFS and ZFS make inodes from free blocks, so a full disk has none either.
            add(
                .noInodes, "\(name) has few or no free inodes",
                "Remove files; 'du --inodes -x' on that node shows where they are")
        }
        if let failure = disk.failure, Self.diskErrors.contains(failure.errno) {
            add(.diskReadOnly, "\(name) is read-only or fails with I/O errors", HostFault.checkDisk)
        }
        if isDiskHanging { add(.diskHanging, "\(name) does not respond", HostFault.checkDisk) }
        if [hostMemory, containerMemory].contains(where: { isLow($0, .memory, .memoryPressure) }) {
            add(
                .memoryPressure, "little or no memory is left for containers",
                "Stop or move some tasks; 'clusterctl top' shows what they use")
        }
        if [hostProcesses, containerProcesses].contains(where: { isLow($0, .processes, .noProcesses) }) {
            add(
                .noProcesses, "few or no process IDs are left for containers",
                "Stop the program that uses them; 'ps -eo nlwp,pid,comm --sort nlwp' on that node lists it last")
        }
        if isLow(connections, .connections, .connectionTableFull) {
            add(
                .connectionTableFull, "the connection tracking table has few or no free entries for new connections",
                "Raise the sysctl net.netfilter.nf_conntrack_max, or find their source with 'conntrack -L' on that node"
            )
        }
        return faults
    }
}
