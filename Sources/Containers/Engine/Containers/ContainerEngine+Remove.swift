import Glibc
import Platform

extension ContainerEngine {
    /// How long a removal waits for copies of files that are under way. No new ones begin.
    private static let lastCopies: Duration = .seconds(10)

    /// Removes a container and all that was made for it. One that runs, or is about to, needs `force`, which kills it.
    ///
    /// - Parameter withVolumes: also removes its anonymous volumes that no other container has.
    public func remove(_ id: String, force: Bool = false, withVolumes: Bool = false) async throws {
        let record = try record(id)
        guard !record.life.isBeingRemoved else {
            throw EngineError(.conflict, "removal of container \(id) is already in progress")
        }
        if !force, let state = record.life.refusalToRemove {
            throw EngineError(
                .conflict,
                "You cannot remove a \(state) container \(id). Stop the container before attempting removal or force remove"
            )
        }
        send(.removalBegan, to: id)
        do {
            await startIsOver(id)
            if table[id]?.isAlive == true { _ = try await forceEnd(id) }
            await released(id)
            if record.isStandalone { try await networking.detach(id) }
            await logForwarders.finish(id)
            _ = try? await time.poll(every: .milliseconds(10), within: Self.lastCopies) { [roots] in
                !roots.isBorrowed(id)
            }
            try await clear(id)
        } catch {
            send(.removalFailed, to: id)
            throw error
        }
        await containerVolumes.forget(record.specification, removesAnonymous: withVolumes)
        tell("destroy", id)
        awaitedStreams.dismiss(id)
        execSessions.forget(container: id)
        table.remove(id)
        containerVolumes.reportUse(by: record.specification)
    }

    /// Unmounts a container's root and removes its files and groups, as far as they exist.
    func clear(_ id: String) async throws {
        let (paths, cgroups, group) = (paths(id), cgroups, monitorCgroupPath(id))
        try await runOnThread(named: "clear") {
            try ContainerFiles(path: paths.files).remove()
            try Mounts.detach(paths.root)
            try Mounts.detach(paths.sharedMemory)
            for folder in [paths.parts, paths.mapped] { try VolumePart.unmountAll(in: folder) }
            try LocalVolumes.refuseMounts(in: paths.bundle)
            for path in [paths.bundle, paths.persistDirectory, paths.exitFile, paths.pidFile, paths.monitorPidFile] {
                try removeTree(path)
            }
            unlink(paths.attachLink)
            // conmon drops the last character of the link if its path has 107 bytes.
            unlink(String(paths.attachLink.dropLast()))
            cgroups.removeOnceEmpty(group)
        }
    }
}
