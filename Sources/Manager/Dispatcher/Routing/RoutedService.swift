import Channels
package import Model
import Planning
package import Platform
import RouteLabels
import Store

/// The routes of one service, with their files and their tasks. Pure.
package final class RoutedService: Sendable {
    /// What follows from the service's labels.
    package struct Claims: Sendable {
        /// A certificate from secrets.
        package struct OwnCertificate: Sendable, Equatable {
            package let secret: String
            let pem: Base64Bytes
            package let notAfter: Timestamp
        }

        var routes: [WebRoute] = []
        var certificates: [RouteHost: OwnCertificate] = [:]
        /// Why labels give no route.
        package var notes: [String] = []
        /// See `RouteSet.ranks`.
        let ranks: [String: TraefikRank]
        /// The names by which a `forward-auth` can find it, in lower case.
        let names: Set<String>
        /// Whoever may read a service with one of these sets of labels passes `login=true`. A preview also has those of its stack.
        let readerLabels: [[String: String]]

        init(of service: Service, _ snapshot: Snapshot, _ middlewares: SharedMiddlewares) {
            let set = RouteSet(of: service, snapshot.proxySettings, sharing: middlewares)
            let (name, labels) = (service.name ?? "", service.spec.labels ?? [:])
            let short = service.spec.stack.flatMap { name.after(bytes: $0 + "_") }.map(String.init) ?? name
            names = Set(
                ([name, short] + service.spec.attachedNetworks.flatMap { $0.aliases ?? [] }).map { $0.lowercased() })
            let parent = service.spec.stack.flatMap { snapshot.get(StackSettings.self, $0)?.isolatedFrom }
            readerLabels =
                set.routes.contains { $0.options.audience == .readers }
                ? [labels] + (parent.map { [labels.merging([StackLabel.name: $0]) { $1 }] } ?? []) : []
            ranks = set.ranks
            notes = set.notes + [set.mistake?.description].compactMap(\.self)
            if let obstacle = service.spec.routingObstacle, !set.routes.isEmpty {
                notes.append(obstacle)
                return
            }
            let denied = service.deniedHosts ?? []
            notes += denied.filter { host in set.routes.contains { $0.host == host } }.map {
                "\($0) is not served: the token that wrote its labels may not use this host, or another team has it. Remove them and add them again"
            }
            for var route in set.routes where !denied.contains(route.host) {
                do {
                    if let site = try route.readFiles(in: AccessView(whole: snapshot)), certificates[route.host] == nil
                    {
                        certificates[route.host] = OwnCertificate(
                            secret: route.files.certificate?.first ?? "", pem: Base64Bytes(site.pem),
                            notAfter: site.certificate.notAfter)
                    }
                } catch { (route.options, route.problem) = (RouteOptions(), error.description) }
                routes.append(route)
            }
        }
    }

    package let service: Service
    package let claims: Claims
    /// The routes with their tasks, in the order of `claims.routes`.
    package let routes: [ProxyRoute]
    /// The change stamps of the objects that the claims and the targets were computed from.
    private let stamps: (claims: [UInt64], tasks: [UInt64])

    /// Returns `former` itself if nothing that it follows from has changed.
    static func make(
        _ service: Service, _ snapshot: Snapshot, _ endpoints: NetworkEndpoints, _ middlewares: SharedMiddlewares,
        after former: RoutedService?
    ) -> RoutedService {
        let hasFiles = former?.claims.routes.contains { $0.files != RouteFiles() } ?? true
        let files = [snapshot.stamp(of: Secret.self), snapshot.stamp(of: Config.self)]
        let claims = [service.version.index, snapshot.proxySettingsVersion, middlewares.edition] + files
        let tasks = [snapshot.taskSet(ofService: service.id).stamp, endpoints.hosts.edition]
        guard let former, former.stamps.claims.dropLast(hasFiles ? 0 : 2) == claims.dropLast(hasFiles ? 0 : 2) else {
            return RoutedService(
                service, Claims(of: service, snapshot, middlewares), snapshot, endpoints, (claims, tasks))
        }
        if former.stamps.tasks == tasks, !endpoints.dependsOnOthers(service.id), service.spec.group == nil {
            return former
        }
        return RoutedService(service, former.claims, snapshot, endpoints, (claims, tasks))
    }

    /// Whether it adds the same to the table of the proxies.
    func servesSame(as other: RoutedService) -> Bool {
        routes == other.routes && claims.certificates == other.claims.certificates && claims.ranks == other.claims.ranks
            && service.team == other.service.team && claims.names == other.claims.names
            && service.spec.labels == other.service.spec.labels
    }

    private init(
        _ service: Service, _ claims: Claims, _ snapshot: Snapshot, _ endpoints: NetworkEndpoints,
        _ stamps: (claims: [UInt64], tasks: [UInt64])
    ) {
        (self.service, self.claims, self.stamps) = (service, claims, stamps)
        let routed = snapshot.taskSet(ofService: service.id).filter { $0.routing != nil && !$0.status.state.isTerminal }
        let wanted = routed.filter { $0.desiredState <= .running }
        // A member of a group has the endpoint of its main task.
        var ready = routed.filter { $0.mainTask == nil || $0.isServing }.compactMap { task in
            endpoints.endpoint(of: task.mainTask?.id ?? task.id, on: task.routing?.networkID ?? "").flatMap {
                $0.isReady ? (task: task, address: $0.address) : nil
            }
        }
        let isRollback = service.updateStatus?.state == UpdateState.rollbackStarted
        let old =
            service.openCanaries == nil && !isRollback
            ? [] : Set(ready.filter { TaskFactory.isDirty($0.task, in: service, snapshot) }.map(\.task.id))
        // A version that is being taken back gets no requests once the other tasks are enough to serve them.
        if isRollback, 2 * old.count <= ready.count { ready.removeAll { old.contains($0.task.id) } }
        let isOnItsWay = wanted.contains { service.spec.hasLeaderCheck ? $0.mayBecomeLeader : $0.isOnItsWay }
        let labels = LogOwner.labels(of: service.spec.labels)
        routes = claims.routes.map { route in
            var entry = ProxyRoute(route, serviceID: service.id, serviceName: service.name ?? service.id)
            entry.route.files = RouteFiles()
            entry.labels = labels.isEmpty ? nil : labels
            guard route.reachesTasks else { return entry }
            entry.sleep = service.routeSleep
            entry.targets = ready.compactMap { task, address in
                task.port(of: route).map { port in
                    var target = ProxyRoute.Target(
                        taskID: task.id, slot: task.slot.map(String.init) ?? task.nodeID ?? "0", address: address,
                        port: port,
                        isCanary: !isRollback && !old.isEmpty && !old.contains(task.id))
                    target.site = task.nodeID.flatMap { snapshot.read(Node.self, $0, \.site) } ?? nil
                    return target
                }
            }
            (entry.expectsTask, entry.isWatched) = (entry.targets.isEmpty && isOnItsWay, service.watchesErrors)
            return entry
        }
    }
}

extension Service {
    fileprivate var routeSleep: ProxyRoute.Sleep? {
        guard let sleep, !spec.isStopped else { return nil }
        return sleep.phase != .awake ? .asleep : sleep.obstacle == nil ? .awake : nil
    }
}

extension ClusterTask {
    /// Nil if the route leaves the port to an image that does not expose exactly one.
    package func port(of route: WebRoute) -> UInt16? {
        status.resolve(port: routing?.ports[route.id] ?? route.port ?? TaskRouting.exposedPort)
    }
}

extension Snapshot {
    /// 0 while the cluster has the default settings.
    fileprivate var proxySettingsVersion: UInt64 {
        read(ProxyConfiguration.self, ProxyConfiguration.onlyID, \.version.index) ?? 0
    }
}
