public import Engine
public import Model
import Platform

/// What CSI adds to the containers of tasks. The engine sees all of it as volumes of one driver.
public enum CSIContainers {
    public static let driver = "martlet-csi"
    /// Where a plugin sees the folders of its volumes.
    static let folder = "/var/lib/csi"
    private static let socket = "/csi/csi.sock"
    private static let volumePrefix = "csi."
    private static let pluginPrefix = "csi-plugin."

    /// Replaces the mounts of the type `cluster`, and gives a plugin its socket and its folder.
    public static func adapt(_ container: inout ContainerSpecification, of task: ClusterTask) {
        var use = VolumeUse()
        (use.driver, use.skipsImageContent) = (driver, true)
        for (place, mount) in container.mounts.enumerated() where mount.type == Mount.Kind.cluster.rawValue {
            container.mounts[place].type = "volume"
            (container.mounts[place].source, container.mounts[place].volume) = (engineName(of: mount.source ?? ""), use)
        }
        // A service from before 0.3.0 may have the label without the permission for it.
        guard let name = task.labels?[Label.csiPlugin.name], task.spec.containerSpec?.mayMount == true else { return }
        var shared = ContainerMount(type: "volume", source: pluginPrefix + name, target: folder)
        (shared.volume, shared.propagation) = (use, "rshared")
        container.mounts += [shared, ContainerMount(type: "tmpfs", target: Files.parent(of: socket))]
        container.environment.insert("CSI_ENDPOINT=unix://\(socket)", at: 0)
        container.labels[Label.csiType.name] = task.labels?[Label.csiType.name] ?? "monolith"
    }

    /// The name of the engine's volume for a CSI volume.
    static func engineName(of volume: String) -> String { volumePrefix + volume }

    /// Nil for the folder of a plugin.
    static func volume(withEngineName name: String) -> String? { name.after(bytes: volumePrefix).map(String.init) }

    /// Nil unless the container is a plugin. Labels cannot tell, because anybody can set them. Only `adapt` gives a volume a propagation.
    static func plugin(in container: ContainerSpecification) -> String? {
        let mount = container.mounts.first { $0.volume?.driver == driver && $0.propagation != nil }
        return container.standalone == nil ? mount?.volumeName?.after(bytes: pluginPrefix).map(String.init) : nil
    }

    /// The plugin's socket, as this process reaches it.
    static func socket(of pid: Int32) -> String { "/proc/\(pid)/root\(socket)" }
}
