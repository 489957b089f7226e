import Glibc
import Platform

/// Frees the writable layers of ended tasks. Their containers stay for their logs, until the managers remove the tasks.
extension ContainerEngine {
    /// The share of a disk's space or inodes from which layers are freed. Alerts and node conditions begin above it.
    private static let crowdedShare = 0.8
    private static let diskInterval = Duration.seconds(5)

    /// Frees layers while the disk is nearly full, those of the oldest tasks first. Runs until it is cancelled.
    public func freeLayersWhenDiskFills() async {
        var freed: Set<String> = []
        await ControlLoop(to: "free the writable layers of ended tasks", on: time).run {
            let ended = table.all.filter(\.isEndedTask).map { (id: $0.id, at: $0.exit?.at ?? $0.createdAt) }
            freed.formIntersection(ended.map(\.id))
            for (id, _) in ended.filter({ !freed.contains($0.id) }).sorted(by: { $0.at < $1.at }) {
                guard try await isDiskCrowded() else { break }
                if await freeLayer(of: id) { freed.insert(id) }
            }
            return Self.diskInterval
        }
    }

    /// Deletes the files that an ended task has written outside of its mounts. A failure is logged.
    ///
    /// - Returns: false if the layer is in use, so that nothing was tried.
    @discardableResult
    func freeLayer(of id: String) async -> Bool {
        let paths = paths(id)
        do {
            return try await roots.unmount(
                id, at: paths.root, if: { table[id]?.isEndedTask == true }, then: { try Self.empty(paths.upper) })
        } catch {
            log.warning("cannot free the writable layer of an ended task", ["container": id, "error": "\(error)"])
            return true
        }
    }

    /// The directory and its mark stay, because a node without a manager may restart the task.
    private static func empty(_ layer: String) throws {
        let directory = try Files.open(layer, O_RDONLY | O_DIRECTORY)
        let mark = Array(String(ContainerPaths.mark.dropFirst()).utf8CString)
        for name in try Files.names(in: directory.rawValue) where name != mark {
            try removeTree(in: directory.rawValue, name)
        }
    }

    private func isDiskCrowded() async throws -> Bool {
        try await runOnThread(named: "disk-space") { [directory = directories.containers] in
            var disk = statvfs()
            try checked(statvfs(directory, &disk), "statvfs", directory)
            let used = [
                (Double(disk.f_blocks) - Double(disk.f_bfree), Double(disk.f_bavail)),
                (Double(disk.f_files) - Double(disk.f_ffree), Double(disk.f_favail)),
            ]
            return used.contains { used, available in used > (used + available) * Self.crowdedShare }
        }
    }
}

extension ContainerRecord {
    /// Whether it is the container of a task, has exited, has released its mounts, and is not being restarted or removed.
    var isEndedTask: Bool {
        !isStandalone && state == .exited && !life.isReleasing && life.userRestarts == 0 && !life.isBeingRemoved
    }
}
