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

    /// Whether a database server keeps its files in this volume.
    public func hasDatabase(in volume: String) -> Bool {
        services.contains { service in
            let program = ServiceProgram(service.spec)
            return (service.spec.taskTemplate.containerSpec?.mounts ?? []).contains {
                $0.volumeName == volume && $0.readOnly != true && program.keepsDatabase(at: $0.target)
            }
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
