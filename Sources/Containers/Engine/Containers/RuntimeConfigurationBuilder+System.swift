import DockerAPI

/// The file systems that every container has besides its image's.
extension RuntimeConfigurationBuilder {
    private static let usual = ["nosuid", "noexec", "nodev"]

    var sharedMemoryBytes: Int64 { options.sharedMemoryBytes.flatMap { $0 > 0 ? $0 : nil } ?? 64 << 20 }

    /// Whether its `/dev/shm` is on the host, for others to join.
    var sharesMemory: Bool { options.ipcMode == "shareable" }

    func systemMounts() throws(EngineError) -> [Mount] {
        let usual = Self.usual
        let hasWritableCgroups = (try? SecurityOptions(options.securityOptions ?? []))?.hasWritableCgroups == true
        let system = isPrivileged ? usual : usual + ["ro"]
        var result = [
            Mount(destination: "/proc", type: "proc", source: "proc", options: usual),
            Mount(
                destination: "/dev", type: "tmpfs", source: "tmpfs",
                options: ["nosuid", "strictatime", "mode=755", "size=65536k"]),
            Mount(
                destination: "/dev/pts", type: "devpts", source: "devpts",
                options: ["nosuid", "noexec", "newinstance", "ptmxmode=0666", "mode=0620", "gid=5"]),
            hasForeignNetwork
                ? Mount(
                    destination: "/sys", type: "bind", source: paths.system, options: ["bind", "rprivate"] + system)
                : Mount(destination: "/sys", type: "sysfs", source: "sysfs", options: system),
            Mount(
                destination: "/sys/fs/cgroup", type: "cgroup", source: "cgroup",
                options: hasWritableCgroups ? usual : system),
            Mount(destination: "/dev/mqueue", type: "mqueue", source: "mqueue", options: usual),
        ]
        if let sharedMemory = try sharedMemory() { result.append(sharedMemory) }
        if hasInit, let program = ContainerSurroundings.initProgram {
            result.append(
                Mount(destination: Self.initPath, type: "bind", source: program, options: ["bind", "rprivate", "ro"]))
        }
        return result
    }

    private func sharedMemory() throws(EngineError) -> Mount? {
        let bind = { (source: String) in
            Mount(destination: "/dev/shm", type: "bind", source: source, options: ["rbind", "rprivate"])
        }
        switch options.ipcMode {
        case "none": return nil
        case "host": return bind("/dev/shm")
        case "shareable": return bind(paths.sharedMemory)
        case let mode? where mode.hasPrefix("container:"):
            let (_, container) = try surroundings.neighbour(mode, "IPC")
            return bind(container.ipcMode == "host" ? "/dev/shm" : container.sharedMemory)
        default:
            return Mount(
                destination: "/dev/shm", type: "tmpfs", source: "shm",
                options: Self.usual + ["mode=1777", "size=\(sharedMemoryBytes)"])
        }
    }
}
