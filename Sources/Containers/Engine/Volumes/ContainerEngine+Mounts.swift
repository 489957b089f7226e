import Glibc
import Images
import Platform

extension ContainerEngine {
    /// The specification with all that the container will mount: from its user, its image and other containers.
    func planMounts(
        of specification: ContainerSpecification, _ image: ImageConfiguration
    ) throws(EngineError) -> ContainerSpecification {
        var inherited: [ContainerMount] = []
        for text in specification.volumesFrom ?? [] {
            let parts = text.split(byte: ":", maxSplits: 1).map(String.init)
            var mode = ContainerMount(type: "bind", target: "")
            if parts.count == 2 {
                do { try MountText.apply(mode: parts[1], to: &mode) } catch { throw error.engineError(parts[1]) }
            }
            guard let other = parts.first.flatMap({ try? find($0) }) else {
                // As "not found", clients would take it for a missing image, and pull that.
                throw EngineError(.invalid, Self.missing(parts.first ?? "").message)
            }
            inherited += MountPlan.inherited(other.specification.mounts, isReadOnly: mode.isReadOnly)
        }
        let declared = image.execution?.volumes.map { Array($0.keys) } ?? []
        let plan = MountPlan(
            imageVolumes: declared, imageVolumeUse: specification.imageVolumeUse, inherited: inherited,
            ownedTargets: specification.volumeOwner.map(volumes.targets(ownedBy:)) ?? []
        ) { [volumes] target in
            specification.volumeOwner.map { volumes.name(ownedBy: $0, at: target) } ?? Identifier.randomHex(bytes: 32)
        }
        let runtime = try runtimes.wanted(by: specification)
        var result = specification
        result.mounts = try plan.mounts(asked: specification.mounts)
        for (place, mount) in result.mounts.enumerated() {
            if mount.mustBeReadOnlyBelow == true, !runtime.hasRecursiveReadOnly {
                throw EngineError(
                    .unsupported, "the runtime or the kernel cannot make \(mount.target) recursively read-only")
            }
            guard let name = mount.volumeName else { continue }
            if (volumes.volume(name)?.driver ?? mount.volume?.driver ?? "local") == "local" {
                result.mounts[place].volume?.path = volumes.local.data(name)
            }
        }
        return result
    }

    /// Refuses binds whose source does not exist.
    ///
    /// - Parameter createsMissing: true at a start, which creates the missing sources of `--volume`.
    func checkBindSources(of specification: ContainerSpecification, createsMissing: Bool) async throws {
        let binds = specification.mounts.filter { $0.type == "bind" }
        if binds.isEmpty { return }
        let sockets = APISockets(paths: configuration.apiSockets)
        try await runOnThread(named: "binds") { [volumes] in
            for mount in binds {
                guard let source = mount.source, access(source, F_OK) != 0 else { continue }
                // A directory in the place of a socket would keep the daemon from listening there.
                guard mount.createsSource == true, !sockets.contains(source) else {
                    throw EngineError(
                        .invalid,
                        "invalid mount config for type \"bind\": bind source path does not exist: \(source.prefix(500))"
                    )
                }
                guard createsMissing else { continue }
                try Files.createDirectories(source)
                volumes.wakeListener()
            }
        }
    }

    /// Lets the anonymous volumes of a container that was created without an owner pass to the owner's next one.
    public func passAnonymousVolumes(of id: String, to owner: String, adding labels: [String: String]) async throws {
        try await volumes.pass(try record(id).specification.mounts, to: owner, adding: labels)
    }
}
