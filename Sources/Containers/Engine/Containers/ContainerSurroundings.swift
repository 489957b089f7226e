import DockerAPI
import Glibc
import Platform

/// The machine and the containers whose namespaces a container joins: its configuration depends on them.
struct ContainerSurroundings: Sendable {
    /// Another container.
    struct Neighbour: Sendable {
        /// Nil if it does not run.
        var process: Int32?
        var ipcMode: String?
        /// Where its `/dev/shm` is on the host, if it shares it.
        var sharedMemory: String
    }

    var cgroups: Cgroups
    /// Nil if the machine has none: then it does not matter which profile a container names.
    var appArmor: AppArmor?
    /// The limits of all containers together; nil for none.
    var reserve: SystemReserve?
    /// Variables about linked containers.
    var linkVariables: [String] = []
    /// By ID.
    var neighbours: [String: Neighbour] = [:]
    /// Where vendors describe devices.
    var deviceDirectories: [String] = []

    /// The running container that a mode such as `container:ID` names.
    func neighbour(_ mode: String, _ namespace: String) throws(EngineError) -> (process: Int32, container: Neighbour) {
        let id = String(mode.dropFirst("container:".count))
        guard let container = neighbours[id] else {
            throw EngineError(.notFound, "No such container: \(id.prefix(200))")
        }
        guard let process = container.process else {
            throw EngineError(.conflict, "cannot join \(namespace) of a non running container: \(id)")
        }
        return (process, container)
    }

    /// The init that `--init` puts before a container's command; nil if none is installed. It must need no library of the host.
    static let initProgram: String? = [
        "/usr/bin/tini-static", "/usr/bin/docker-init", "/usr/libexec/docker/docker-init", "/usr/bin/catatonit",
        "/usr/libexec/podman/catatonit", "/usr/lib/podman/catatonit",
    ].first { access($0, X_OK) == 0 }
}

extension ContainerEngine {
    /// The present surroundings of a container.
    func surroundings(of specification: ContainerSpecification) -> ContainerSurroundings {
        var result = ContainerSurroundings(cgroups: cgroups, appArmor: appArmor)
        result.reserve = configuration.reserve
        result.deviceDirectories = configuration.deviceDirectories
        for mode in [specification.options?.ipcMode, specification.options?.pidMode].compactMap(\.self)
        where mode.hasPrefix("container:") {
            let id = String(mode.dropFirst("container:".count))
            guard let record = table[id] else { continue }
            result.neighbours[id] = .init(
                process: record.isAlive ? record.process?.pid : nil, ipcMode: record.specification.options?.ipcMode,
                sharedMemory: paths(id).sharedMemory)
        }
        return result
    }

    /// The specification with other containers by their IDs. Throws if this machine cannot run it.
    func settled(_ specification: ContainerSpecification) throws(EngineError) -> ContainerSpecification {
        var result = specification
        try specification.check()
        try checkLinks(of: specification)
        try HostShare.check(specification)
        guard let options = specification.options else { return result }
        for mode in [\HostOptions.ipcMode, \HostOptions.pidMode] as [WritableKeyPath<HostOptions, String?> & Sendable] {
            guard let text = options[keyPath: mode], text.hasPrefix("container:") else { continue }
            // As "not found", clients would take it for a missing image, and pull that.
            do {
                result.options?[keyPath: mode] =
                    "container:" + (try find(String(text.dropFirst("container:".count))).id)
            } catch { throw EngineError(.invalid, (error as? EngineError)?.message ?? "\(error)") }
        }
        if options.hasInit == true, ContainerSurroundings.initProgram == nil {
            throw EngineError(
                .unsupported,
                "--init needs an init program. Install tini-static (tini on Debian 12 and 13) on this node")
        }

        return result
    }
}

extension OCIRuntimes {
    /// The one that makes the container at its next start.
    func wanted(by specification: ContainerSpecification) throws(EngineError) -> OCIRuntime {
        try named(specification.options?.runtime)
    }
}

extension OCIRuntime {
    /// The program's own.
    var name: String { path.split(byte: "/").last.map(String.init) ?? path }

    /// Whether users mean it by this name: its own, or that of containerd's shim for it.
    func isCalled(_ name: String) -> Bool {
        name == self.name || name == path || name == "io.containerd.\(self.name).v2"
    }
}
