import Images
import Model
import Platform

/// Keeps a second database server off the files of a running one. Containers do not see each other's processes, so the lock files of
/// databases do not.
extension ContainerEngine {
    /// The containers, running or not, that have a database server on the files of a task's server.
    public func otherServers(of id: String) async throws -> [OtherServer] {
        guard let server = await checkedServer(in: try record(id)) else { return [] }
        return try await otherServers(of: server) { $0.startedAt != nil || $0.life.isStarting }
    }

    /// Lets the server of a task go on with its start, and copies the data that a user has chosen to take along.
    ///
    /// - Throws: `EngineError.conflict` if another server runs on its files, or was admitted before it.
    func admitServer(_ id: String) async throws {
        guard let server = await checkedServer(in: try record(id)) else { return }
        do {
            await serverStarts.enter()
            defer { serverStarts.leave() }
            let others = try await otherServers(of: server) {
                $0.isAlive || $0.life.isStarting && ($0.isStandalone || admittedServers.contains($0.id))
            }
            if let other = others.first { throw other.refusal }
            admittedServers.insert(id)
        }
        try await copyPreviousData(of: server)
    }

    /// Nil for a container outside of services, which starts as it does in Docker.
    private func checkedServer(in container: ContainerRecord) async -> DatabaseServer? {
        container.isStandalone ? nil : await server(in: container)
    }

    func server(in container: ContainerRecord) async -> DatabaseServer? {
        guard DatabaseServer.mayRun(in: container) else { return nil }
        let image = try? await images.image(named: container.image.description)
        return DatabaseServer(container, image: image?.configuration.execution)
    }

    private func otherServers(of server: DatabaseServer, where counts: (ContainerRecord) -> Bool) async throws
        -> [OtherServer]
    {
        var own: [(directory: DatabaseDirectory, identity: DirectoryIdentity)] = []
        for directory in server.directories + server.otherDirectories + pendingCopies(of: server.container).map(\.from)
        {
            guard let identity = await identity(of: directory, in: server.container) else {
                throw EngineError(.runtime, "the file system of \(directory.source) does not respond")
            }
            own.append((directory, identity))
        }
        var found: [OtherServer] = []
        for container in list().filter({ $0.id != server.container.id && counts($0) }) {
            guard let other = await self.server(in: container), server.conflicts(with: other) else { continue }
            for theirs in other.directories + other.otherDirectories {
                // One that does not respond is on another file system than those above.
                guard let identity = await identity(of: theirs, in: container),
                    let shared = own.first(where: { $0.identity.matches(identity) })?.directory
                else { continue }
                found.append(
                    OtherServer(
                        container: container, source: shared.name(withPath: false),
                        hasSameSource: shared.source == theirs.source,
                        isCopied: !(server.directories + server.otherDirectories).contains(shared),
                        blocksCommand: server.container.specification.database?.isOneTimeCommand == true))
                break
            }
        }
        return found
    }

    /// Nil if its file system does not respond.
    func identity(of directory: DatabaseDirectory, in container: ContainerRecord?) async -> DirectoryIdentity? {
        let (path, process) = (hostPath(of: directory, in: container), container?.process)
        return await directoryInspector.read(directory.source) {
            DirectoryIdentity(of: directory, at: path, pid: process?.isAlive == true ? process?.pid : nil)
        }
    }

    /// Where the source of a directory is on the host; nil for a volume that has no path until it is mounted.
    func hostPath(of directory: DatabaseDirectory, in container: ContainerRecord?) -> String? {
        guard !directory.isBind else { return directory.source }
        let volume = volumes.volume(directory.source)
        if volume?.isLocal == true, let device = volume?.options["device"], NodeVolume.isFolder(device),
            volume?.options["o"]?.split(byte: ",").contains(where: { $0 == "bind" || $0 == "rbind" }) == true
        {
            return FolderPath.normalized(device)
        }
        let mount = container?.specification.mounts.first { $0.volumeName == directory.source }
        return mount?.volume?.path ?? volume.flatMap(volumes.folder)
    }
}
