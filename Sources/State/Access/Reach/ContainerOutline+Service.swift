import DockerAPI
public import Model
import Platform

extension ContainerOutline {
    /// The outline of the containers of a service.
    ///
    /// - Parameter hasOptions: whether the volume of a name exists with options of the local driver.
    public init(of spec: ServiceSpec, hasOptions: (_ volume: String) -> Bool) {
        self.init()
        isOnHostNetwork = spec.isOnHostNetwork
        logOptions = spec.taskTemplate.logDriver?.options ?? [:]
        guard let container = spec.taskTemplate.containerSpec else { return }
        mounts = (container.mounts ?? []).map { mount -> Mount in
            switch mount.type ?? .volume {
            case .tmpfs: return .memory
            case .image: return .image
            case .volume:
                let givesOptions = mount.volumeOptions?.driverConfig?.options?.isEmpty == false && !mount.hasSnapshots
                return .volume(
                    mount.source ?? "", hasDriverOptions: givesOptions || mount.volumeName.map(hasOptions) == true)
            default: return .path(mount.source ?? "")
            }
        }
        if let plugin = spec.labels?[Label.csiPlugin.name] {
            mounts.append(.path("the volumes of the CSI plugin \(plugin)"))
        }
        options = container.options
        options.apply(spec.isolation)
        addedCapabilities = container.capabilityAdd ?? []
        let hooks = (container.postStart ?? []) + (container.preStop ?? [])
        hasPrivilegedCommand = hooks.contains { $0.isPrivileged == true }
    }
}
