import DockerAPI
package import Model
import Platform
import RouteLabels
import Store

/// The rules by which the tasks of a release start and end as under Docker Compose. All other tasks follow those of Swarm.
package enum ComposeLifetime {
    /// The `ClusterTask.startLimit` of a service's new tasks. Compose kills no container for its health, so few files have a `start_period`.
    static func startLimit(of service: Service, _ snapshot: Snapshot) -> Int64? {
        // The copy for a drill has no release of its own.
        let original = service.spec.labels?[Label.copyOf.name].flatMap { snapshot.named(Service.self, $0).first }
        return release(of: original ?? service, snapshot).map {
            $0.timeout ?? StackRelease.defaultTimeout.inNanoseconds
        }
    }

    /// Whether a task that has just ended has done the work of a one-time service, such as a migration.
    static func isFinal(_ task: ClusterTask, in service: Service, _ snapshot: Snapshot) -> Bool {
        guard task.status.state == .complete, task.status.reason != .stopped, mayRunOnce(service.spec),
            // Servers also end with status 0 when their host shuts down.
            snapshot.read(Node.self, task.nodeID ?? "", { $0.isShuttingDown == true }) != true,
            let release = release(of: service, snapshot)
        else { return false }
        if release.isUnderWay, task.createdAt >= release.createdAt { return true }
        // `stack restart` repeats the same work without a release.
        return snapshot.taskSet(ofService: service.id).contains {
            $0.isFinal == true && $0.spec.containerSpec == task.spec.containerSpec
        }
    }

    /// Whether a service has no restart policy, and no setting of a server.
    package static func mayRunOnce(_ spec: ServiceSpec) -> Bool {
        spec.taskTemplate.restartPolicy == nil && !spec.isJob && spec.group == nil
            && spec.endpointSpec?.ports?.isEmpty != false
            && !RouteSet.mayBeIn(spec) && spec.taskTemplate.containerSpec?.healthcheck?.isActive != true
    }

    /// The newest release of the service's stack; nil if `docker stack deploy` has written the service since.
    private static func release(of service: Service, _ snapshot: Snapshot) -> StackRelease? {
        let spec = service.spec
        guard let stack = spec.stack, snapshot.get(StackSettings.self, stack)?.owner != nil,
            spec.labels?[Label.replicas.name] != nil || spec.mode?.replicated == nil || spec.group != nil
        else { return nil }
        return snapshot.indexed(StackRelease.self, by: ReleaseIndex.stack, stack).max { $0.number < $1.number }
    }
}
