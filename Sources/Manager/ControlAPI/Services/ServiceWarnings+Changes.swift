import DataPlanning
import Dispatcher
import DockerAPI
import Model
import Planning
import Platform
import RouteLabels
import Store

extension ServiceWarnings {
    /// All warnings about a change of a service. Plans, and every request that writes a service, return these.
    ///
    /// - Parameters:
    ///   - former: the service before the change; nil for a new one.
    ///   - outcome: for a plan, the state once the tasks are placed.
    ///   - namesHazards: false during the rollout of a release, which has named them before.
    static func all(
        for service: Service, after former: Service?, _ snapshot: Snapshot, outcome: Snapshot? = nil,
        namesHazards: Bool = true
    ) -> [String] {
        let volumes = VolumeCheck(service: service, former: former, snapshot: snapshot)
        let parts: [[String]] = [
            namesHazards ? hazards(of: service.spec, after: former?.spec) : [],
            list(for: service, after: former, snapshot), routers(of: service, snapshot),
            shortMonitor(of: service, after: former),
            service.spec.isStopped || service.spec.isOneTimeCommand ? [] : volumes.notes(after: outcome ?? snapshot),
            DataGuard(service: service, former: former, snapshot: snapshot).warnings,
        ]
        return parts.flatMap(\.self)
    }

    /// The effects that need a user's agreement.
    private static func hazards(of spec: ServiceSpec, after former: ServiceSpec?) -> [String] {
        let protections = RouteProtections(of: [former].compactMap(\.self), readsTraefikLabels: false)
        return protections.hazards(in: [spec]) + [SeparateDatabases.hazard(of: spec, after: former)].compactMap(\.self)
    }

    /// Why routers of Traefik's labels are not served, or served in another way.
    private static func routers(of service: Service, _ snapshot: Snapshot) -> [String] {
        guard snapshot.proxySettings.readsTraefikLabels == true, RouteSet.mayBeIn(service.spec) else { return [] }
        var middlewares = SharedMiddlewares()
        let others = snapshot.all(Service.self) { $0.id != service.id && RouteSet.mayBeIn($0.spec) }
        middlewares.follow((others + [service]).sorted { $0.id < $1.id })
        let set = RouteSet(of: service, snapshot.proxySettings, sharing: middlewares)
        return set.notes + Set(set.routes.compactMap(\.problem)).sorted()
            + TraefikRedirect.warnings(about: service, snapshot.proxySettings)
    }

    /// Warns if the update stops watching a new task before its health check can fail.
    private static func shortMonitor(of service: Service, after former: Service?) -> [String] {
        let container = service.spec.taskTemplate.containerSpec
        guard let former, former.specVersion != service.specVersion, let check = container?.healthcheck,
            check.test?.first != "NONE"
        else { return [] }
        let plan = UpdatePlan(service)
        // A pause protects only the tasks that are still to be replaced.
        guard plan.failureAction == .rollback || plan.failureAction != .carryOn && !service.spec.hasOneSlot else {
            return []
        }
        let interval = Duration.nanoseconds(check.interval.flatMap { $0 > 0 ? $0 : nil } ?? 30_000_000_000)
        // More would overflow.
        let noticed = interval * min(check.retries.flatMap { $0 > 0 ? Int($0) : nil } ?? 3, 1_000)
        let watched = plan.monitor
        guard watched < noticed else { return [] }
        let setting = service.spec.stack == nil ? "--update-monitor" : "deploy.update_config.monitor"
        return [
            "new tasks are watched for \(watched.components.seconds) s after they were healthy once, but a failing health check is "
                + "noticed after \(noticed.components.seconds) s. Set \(setting) to \(noticed.components.seconds)s or more to have "
                + "the update notice it"
        ]
    }
}
