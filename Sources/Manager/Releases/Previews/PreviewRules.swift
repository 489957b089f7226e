import Access
import Backups
import ControlAPI
import HTTP
import Model
import Planning
import Platform
import RouteLabels
import Store

/// The rules for the services of a preview that has a copy of real data: they cannot reach customers, and strangers cannot reach them.
enum PreviewRules {
    /// Wider ranges, such as the two halves of all addresses, keep nobody out. fc00::/7 is the widest private one.
    private static let shortestPrefix = 7

    /// - Throws: `Refusal` for a service of such a preview that is not isolated.
    static func check(_ spec: ServiceSpec, _ snapshot: Snapshot) throws(Refusal) {
        guard let parent = spec.stack.flatMap(snapshot.dataSource(ofPreview:)) else { return }
        let subject = "a preview with the data of \(parent)"
        if let breach = breach(in: spec, snapshot) { throw Refusal(.invalid, "\(subject) cannot have \(breach)") }
        guard let open = RouteSet(of: spec, snapshot.proxySettings).routes.first(where: isOpen) else { return }
        throw Refusal(
            .invalid,
            "the route \(open.place) is open to everybody, and \(subject) needs login, auth or allow. Run 'clusterctl stack configure "
                + "\(parent)' with --preview-auth SECRET or --preview-allow RANGES, none wider than /\(shortestPrefix)")
    }

    private static func breach(in spec: ServiceSpec, _ snapshot: Snapshot) -> String? {
        let container = spec.taskTemplate.containerSpec
        if spec.isScheduled { return "a schedule" }
        if spec.endpointSpec?.ports?.isEmpty == false { return "published ports" }
        if spec.taskTemplate.logDriver != nil { return "a log driver" }
        if let reach = ServiceCopy.reach(of: spec, mounts: container?.mounts ?? [], snapshot) { return "\(reach)" }
        if let group = spec.group {
            let mains = group.mainNames(spec.labels).flatMap { snapshot.named(Service.self, $0) }
            return mains.allSatisfy { $0.spec.stack == spec.stack } ? nil : "a group with a service outside of it"
        }
        if spec.hasNoNetwork { return nil }
        // A service without networks gets a way out, and another stack's internal network may have a mail server.
        let networks = spec.attachedNetworks.map { snapshot.get(Network.self, $0.target) }
        let isClosed = networks.allSatisfy { $0?.isInternal == true && $0?.labels[StackLabel.name] == spec.stack }
        if networks.isEmpty || !isClosed { return "other networks than its own internal ones" }
        return container?.usesOwnResolver == true ? nil : "a name server"
    }

    private static func isOpen(_ route: WebRoute) -> Bool {
        route.reachesTasks && route.files.users == nil && route.options.login == nil
            && (route.options.audience == nil || route.options.exemptPaths != nil)
            && route.options.allowedRanges?.contains {
                $0.cut(byte: "/").after.flatMap { Int($0) } ?? 0 < shortestPrefix
            } ?? true
    }
}

extension StackSettings.Preview {
    /// The stack whose data it has a copy of; nil if it has none.
    var dataSource: String? { hasData == true ? parent : nil }
}

extension Snapshot {
    /// The stack whose data a preview has a copy of; nil for all other stacks.
    func dataSource(ofPreview stack: String) -> String? {
        read(StackSettings.self, stack) { $0.preview?.dataSource } ?? nil
    }

    /// Refuses to revive a preview whose removal has left volumes. It would start on their old data, and not on a fresh copy.
    func refuseLeftData(of settings: StackSettings) throws(HTTPError) {
        guard settings.preview?.hasData == true, releases(of: settings.id).isEmpty,
            let left = all(ClusterVolume.self, where: { $0.volume.labels?[StackLabel.name] == settings.id }).first
        else { return }
        throw HTTPError(
            .conflict,
            "the removal of \(settings.id) has not reached \(left.title) yet. Run 'clusterctl stack rm \(settings.id)', and push again"
        )
    }
}
