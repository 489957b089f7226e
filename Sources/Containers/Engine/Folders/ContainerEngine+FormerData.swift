import Model
import Platform

extension ContainerEngine {
    /// Refuses a new container whose mount must get a copy, but has other files. The previous task still runs at this point.
    func checkCopyTargets(of container: ContainerSpecification) async throws {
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
            await volumes.locks.enter(name)
            defer { volumes.locks.leave(name) }
            do { try await FolderContent(of: mount.volume?.path ?? name, loop: loop).fill(from: source) } catch {
                throw EngineError(.runtime, "cannot copy the data of \(mount.target) from \(former)", cause: error)
            }
        }
    }

    /// The directory with the files of a volume or a bind mount; nil for a volume that does not exist.
    private func directory(of source: String) -> String? {
        NodeVolume.isFolder(source) ? source : volumes.volume(source).flatMap(volumes.folder)
    }
}
