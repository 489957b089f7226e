import Compose
import ControlAPI
import Model
import Planning
import Platform
import RouteLabels
import Store

/// The rules for the services of a staging stack: they use nothing of production, and do not expose its data.
///
/// They hold for every write of a service, so also for rollbacks, changes by hand and clients that do not know staging.
enum StagingRules {
    /// - Throws: `Refusal` for a service of a staging stack that is not isolated.
    static func check(_ spec: ServiceSpec, _ snapshot: Snapshot) throws(Refusal) {
        guard let record = spec.stack.flatMap({ snapshot.get(StackSettings.self, $0) }), let staging = record.staging
        else { return }
        let breach =
            PreviewRules.breach(in: spec, snapshot) ?? foreignVolume(of: spec, snapshot)
            ?? foreignNetwork(of: spec, record, snapshot) ?? foreignDatabase(of: spec, staging, snapshot)
        if let breach { throw Refusal(.invalid, "the staging stack \(record.id) cannot have \(breach)") }
        if !staging.allowsOutbound, let access = PreviewRules.outboundAccess(of: spec, snapshot) {
            throw Refusal(
                .invalid,
                "the staging stack \(record.id) has no outbound access, so it cannot have \(access). "
                    + "'clusterctl staging configure \(record.id) --outbound allow' allows it")
        }
        if staging.isRefreshing, RouteSet.mayBeIn(spec) || spec.isScheduled && !spec.isStopped {
            throw Refusal(
                .invalid,
                "\(record.id) can have no routes or schedules, because the refresh of its data has not succeeded. "
                    + "Run 'clusterctl staging refresh \(record.id)'")
        }
        try checkRoutes(of: spec, staging, snapshot)
    }

    /// Refuses the host names of production, and open routes to its data.
    static func checkRoutes(of spec: ServiceSpec, _ staging: StackSettings.Staging, _ snapshot: Snapshot)
        throws(Refusal)
    {
        let (stack, routes) = (spec.stack ?? "", RouteSet(of: spec, snapshot.proxySettings).routes)
        guard !routes.isEmpty else { return }
        let hosts = Set(
            snapshot.services(of: staging.production).flatMap {
                RouteSet(of: $0.spec, snapshot.proxySettings).routes.map(\.host)
            })
        if let route = routes.first(where: { $0.tcpPort != nil || hosts.contains($0.host) }) {
            throw Refusal(
                .invalid,
                "the staging stack \(stack) cannot have the route \(route.place). It can only have host names that "
                    + "\(staging.production) does not use")
        }
        guard staging.hasData, let open = routes.first(where: PreviewRules.isOpen) else { return }
        throw Refusal(
            .invalid,
            "the route \(open.place) is open to everybody, and a staging stack with the data of \(staging.production) needs "
                + "login, auth or allow. Run 'clusterctl staging configure \(stack)' with --auth SECRET or --allow RANGES, "
                + "none wider than /\(PreviewRules.shortestPrefix)")
    }

    /// A driver's options can name a share or a directory that production uses too.
    private static func foreignVolume(of spec: ServiceSpec, _ snapshot: Snapshot) -> String? {
        let stack = spec.stack ?? ""
        let foreign = spec.taskTemplate.containerSpec?.mounts?.first { mount in
            if mount.type == .cluster || mount.volumeOptions?.driverConfig != nil { return true }
            guard let name = mount.volumeName else { return false }
            return !name.hasPrefix(bytes: stack + "_")
                || snapshot.volumes(named: name).contains { $0.volume.labels?[StackLabel.name] != stack }
        }
        return foreign.map { "the volume \($0.source ?? $0.target), which is not a plain volume of its own" }
    }

    private static func foreignNetwork(of spec: ServiceSpec, _ record: StackSettings, _ snapshot: Snapshot) -> String? {
        let connected = ((try? StackConnection.all(in: record)) ?? []).map(\.network)
        let foreign = spec.attachedNetworks.compactMap { snapshot.get(Network.self, $0.target) }.first {
            $0.labels[StackLabel.name] != record.id && !connected.contains($0.networkName)
        }
        return foreign.map { "the network \($0.networkName), which is not its own" }
    }

    /// The address may come from a shell or from a CI job that has production's variables.
    private static func foreignDatabase(of spec: ServiceSpec, _ staging: StackSettings.Staging, _ snapshot: Snapshot)
        -> String?
    {
        let container = spec.taskTemplate.containerSpec
        let secrets = (container?.secrets ?? []).compactMap {
            $0.id.flatMap { snapshot.get(Secret.self, $0) }?.spec.data
        }
        let texts = (container?.env ?? []) + secrets.map { String(decoding: $0.bytes, as: UTF8.self) }
        return snapshot.connection(of: staging.production, withAddressIn: texts).map {
            "the \($0.variable ?? "") of \(staging.production)"
        }
    }
}

extension Snapshot {
    /// The connection of a stack whose password or address is a part of one of the texts.
    func connection(of stack: String, withAddressIn texts: [String]) -> StackConnection? {
        get(StackSettings.self, stack).flatMap { try? StackConnection.all(in: $0) }?.first { connection in
            let password = connection.parts[connection.partName("PASSWORD")]
            guard let secret = password ?? connection.values[connection.variable ?? ""] else { return false }
            return texts.contains { $0.cut(bytes: secret).after != nil }
        }
    }
}
