import Model
import Platform

extension ContainerEngine {
    /// Fills the empty mounts that take the place of another volume or folder with its files (`ContainerMount.copiedFrom`).
    ///
    /// - Parameter mounts: with their paths on the host.
    func copyFormerData(into mounts: [ContainerMount]) async throws {
        for mount in mounts {
            guard let former = mount.copiedFrom, let name = mount.source else { continue }
            let source = NodeVolume.isFolder(former) ? former : volumes.volume(former).flatMap(volumes.folder)
            guard let source else { throw VolumeStore.missing(former) }
            await volumes.locks.enter(name)
            defer { volumes.locks.leave(name) }
            do { try await FolderContent(of: mount.volume?.path ?? name, loop: loop).fill(from: source) } catch {
                throw EngineError(.runtime, "cannot copy the data of \(mount.target) from \(former)", cause: error)
            }
        }
    }
}
