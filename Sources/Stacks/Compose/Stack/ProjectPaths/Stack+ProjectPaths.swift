public import Model
import Platform

extension Stack {
    /// Whether a service has a writable mount with a relative path at or above this absolute path.
    public func writes(to source: String) -> Bool {
        guard let path = relativeSources[source] else { return false }
        return services.flatMap { $0.spec.taskTemplate.containerSpec?.mounts ?? [] }.contains { mount in
            mount.type == .bind && mount.readOnly != true
                && relativeSources[mount.source ?? ""].flatMap(path.subpath) != nil
        }
    }

    /// Changes each mount of each service.
    public mutating func changeMounts(_ change: (inout Mount) -> Void) {
        for index in services.indices {
            guard var mounts = services[index].spec.taskTemplate.containerSpec?.mounts else { continue }
            for place in mounts.indices { change(&mounts[place]) }
            services[index].spec.taskTemplate.containerSpec?.mounts = mounts
        }
    }
}
