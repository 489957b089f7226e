import Glibc
import Images
import Platform

/// Access to the files of containers, whether they run or not.
extension ContainerEngine {
    /// Runs blocking work on a container's files with all that is mounted in it.
    nonisolated func withFiles<T: Sendable>(
        of id: String, _ body: @escaping @Sendable (borrowing RootDirectory) throws -> T
    ) async throws -> T {
        try await withFileSystem(of: id) { files in try await runOnThread(named: "files") { try body(try files.open()) }
        }
    }

    /// Lends a container's root file system with all that is mounted in it. Its volumes stay mounted until `body` returns.
    nonisolated(nonsending) func withFileSystem<T>(
        of id: String, _ body: nonisolated(nonsending) (ContainerFileSystem) async throws -> T
    ) async throws -> T {
        try await withRoot(of: id) { root in
            let record = try await record(id)
            let users = record.specification.users
            // The record names the process until conmon has reported its end.
            if let process = record.process, runtimes.maker(of: id).sharesKernel,
                let live = try ProcessRoot.open(process)
            {
                defer { withExtendedLifetime(live) {} }
                return try await body(ContainerFileSystem(place: .running(live), users: users))
            }
            let (mounts, isReadOnly) = (record.specification.mounts, record.specification.isRootReadOnly)
            let holder = ContainerVolumes.Holder(container: id, copy: Identifier.random())
            return try await withCleanup {
                let binds = Self.binds(try await containerVolumes.mount(mounts, for: holder), of: record.specification)
                return try await body(
                    ContainerFileSystem(place: .stopped(root: root, binds: binds, isReadOnly: isReadOnly), users: users)
                )
            } cleanup: {
                await containerVolumes.unmount(mounts, for: holder)
            }
        }
    }

    /// Lends the path of a container's root file system on the host, without what is mounted in it.
    nonisolated(nonsending) func withRoot<T>(of id: String, _ body: nonisolated(nonsending) (String) async throws -> T)
        async throws -> T
    {
        roots.borrow(id)
        return try await withCleanup {
            try await mountRoot(id)
            return try await body(paths(id).root)
        } cleanup: {
            roots.giveBack(id)
            await unmountRootIfExited(id)
        }
    }

    private func mountRoot(_ id: String) async throws {
        let record = try record(id)
        guard !record.life.isBeingRemoved else { throw EngineError(.conflict, "container \(id) is being removed") }
        guard !record.isAlive else { return }
        let bundle = try await bundle(record.specification, images.image(named: record.image.description))
        try await roots.mount(bundle, withFiles: false)
    }

    private func unmountRootIfExited(_ id: String) async {
        _ = try? await roots.unmount(id, at: paths(id).root) { table[id]?.state == .exited }
    }

    /// The binds and volumes among the mounts, those with the shortest targets first.
    private static func binds(_ mounts: [ContainerMount], of container: ContainerSpecification) -> [ContainerFileSystem
        .Bind]
    {
        let binds = mounts.compactMap { mount in
            mount.hostPath.map {
                ContainerFileSystem.Bind(
                    source: $0, subpath: mount.volume?.subpath, target: mount.target, isReadOnly: mount.isReadOnly,
                    mapsOwners: container.mapsOwners(of: mount))
            }
        }
        let depth = { (bind: ContainerFileSystem.Bind) in bind.target.utf8.count { $0 == UInt8(ascii: "/") } }
        return binds.sorted { depth($0) < depth($1) }
    }
}

/// A `defer` that can await.
private nonisolated(nonsending) func withCleanup<T>(
    _ body: nonisolated(nonsending) () async throws -> T, cleanup: nonisolated(nonsending) () async -> Void
) async throws -> T {
    let result: Result<T, any Error>
    do { result = .success(try await body()) } catch { result = .failure(error) }
    await cleanup()
    return try result.get()
}
