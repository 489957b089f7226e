import Model
import Platform

extension ContainerEngine {
    /// Refuses a new container whose mount must get a copy, but has other files or too little space. The previous task still runs at
    /// this point.
    func checkCopyTargets(of container: ContainerSpecification) async throws {
        try await checkRoomForCopies(of: container)
        for mount in container.mounts where mount.requiresCopy == true {
            guard let former = mount.copiedFrom, let name = mount.source, let directory = directory(of: name),
                let file = try await runOnThread(named: "volume", { try FolderContent.obstacleToCopy(in: directory) }),
                !Self.hasCurrentCopy(mount, among: list().filter { $0.id != container.id })
            else { continue }
            let words = [former, name].map { $0.contains(byte: " ") ? "\"\($0)\"" : $0 }.joined(separator: " ")
            throw EngineError(
                .conflict,
                "cannot copy the data of \(mount.target) from \(former): \(name) is not empty (it has \(file)). Empty it, or run "
                    + "'clusterctl volume replace --empty \(words)' to use the files that it has. Then deploy again")
        }
    }

    private func checkRoomForCopies(of container: ContainerSpecification) async throws {
        for mount in container.mounts {
            guard let root = plainDirectory(of: mount) else { continue }
            var copies: [(name: String, source: String, target: String)] = []
            if let former = mount.copiedFrom, let source = directory(of: former),
                try await runOnThread(named: "volume", { try FolderContent.obstacleToCopy(in: root) }) == nil
            {
                copies.append((former, source, root))
            }
            for copy in container.database?.copies ?? [] where copy.to.target == mount.target {
                guard let source = hostPath(of: copy.from, in: nil) else { continue }
                copies.append(
                    (
                        copy.from.name(withPath: true), ([source] + copy.from.path).joined(separator: "/"),
                        ([root] + copy.to.path).joined(separator: "/")
                    ))
            }
            for copy in copies {
                guard let room = try await CopyRoom.shortage(toCopy: copy.source, to: copy.target, loop: loop) else {
                    continue
                }
                throw EngineError(
                    .conflict,
                    "cannot copy the data of \(mount.target) from \(copy.name): it needs \(((room.needed - 1) >> 20) + 1) MiB, and the disk of "
                        + "\(mount.source ?? root) has \(room.free >> 20) MiB free. Free some space, then deploy again")
            }
        }
    }

    /// The directory that a mount has or will get; nil if a driver provides it, which may grow or mount another file system.
    private func plainDirectory(of mount: ContainerMount) -> String? {
        guard let name = mount.volumeName else { return mount.type == "bind" ? mount.source : nil }
        let isLocal =
            ["", "local"].contains(mount.volume?.driver ?? "") && mount.volume?.driverOptions?.isEmpty != false
        return (volumes.volume(name) == nil ? isLocal : volumes.isPlain(name)) ? volumes.local.data(name) : nil
    }

    /// Whether another container has made the copy that a mount needs, and no writer of the original has started since.
    static func hasCurrentCopy(_ mount: ContainerMount, among containers: [ContainerRecord]) -> Bool {
        guard let former = mount.copiedFrom else { return false }
        var copiedAt: [Timestamp] = []
        var writtenAt: [Timestamp] = []
        for container in containers {
            let mounts = container.specification.mounts
            if mounts.contains(where: { $0.copiedFrom == former && $0.source == mount.source }) {
                // It copies during its first start. One that is only created may yet be refused itself.
                if container.state == .starting, container.startedAt == nil { return true }
                if let start = container.startedAt { copiedAt.append(start) }
            } else if let start = container.startedAt,
                mounts.contains(where: { !$0.isReadOnly && ($0.volumeName == former || $0.isWithin(former)) })
            {
                writtenAt.append(start)
            }
        }
        guard let copy = copiedAt.min() else { return false }
        return writtenAt.allSatisfy { $0 < copy }
    }

    /// Fills the empty mounts that take the place of another volume or folder with its files (`ContainerMount.copiedFrom`).
    ///
    /// - Parameter mounts: with their paths on the host.
    func copyFormerData(into mounts: [ContainerMount]) async throws {
        for mount in mounts {
            guard let former = mount.copiedFrom, let name = mount.source else { continue }
            guard let source = directory(of: former) else { throw VolumeStore.missing(former) }
            try await copyData(of: mount.target, from: former, to: name) {
                try await FolderContent(of: mount.volume?.path ?? name, loop: loop).fill(from: source)
            }
        }
    }

    /// Runs a copy into a volume or directory, one at a time for each.
    ///
    /// - Parameter target: the path of its mount in the container.
    func copyData(of target: String, from previous: String, to name: String, by copy: () async throws -> Void)
        async throws
    {
        await volumes.locks.enter(name)
        defer { volumes.locks.leave(name) }
        do { try await copy() } catch {
            throw EngineError(.runtime, "cannot copy the data of \(target) from \(previous)", cause: error)
        }
    }

    /// The directory with the files of a volume or a bind mount; nil for a volume that does not exist.
    private func directory(of source: String) -> String? {
        NodeVolume.isFolder(source) ? source : volumes.volume(source).flatMap(volumes.folder)
    }
}
