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
    static let shortestPrefix = 7

    /// - Throws: `Refusal` for a service of such a preview that is not isolated.
    static func check(_ spec: ServiceSpec, _ snapshot: Snapshot) throws(Refusal) {
        guard let record = spec.stack.flatMap({ snapshot.get(StackSettings.self, $0) }), record.preview != nil,
            let parent = record.dataSource
        else { return }
        let subject = "a preview with the data of \(parent)"
        if spec.isScheduled { throw Refusal(.invalid, "\(subject) cannot have a schedule") }
        if let breach = breach(in: spec, snapshot) ?? outboundAccess(of: spec, snapshot) {
            throw Refusal(.invalid, "\(subject) cannot have \(breach)")
        }
        guard let open = RouteSet(of: spec, snapshot.proxySettings).routes.first(where: isOpen) else { return }
        throw Refusal(
            .invalid,
            "the route \(open.place) is open to everybody, and \(subject) needs login, auth or allow. Run 'clusterctl stack configure "
                + "\(parent)' with --preview-auth SECRET or --preview-allow RANGES, none wider than /\(shortestPrefix)")
    }

    /// A setting that leads to the node or to another stack; nil if the service has none.
    static func breach(in spec: ServiceSpec, _ snapshot: Snapshot) -> String? {
        let container = spec.taskTemplate.containerSpec
        if spec.endpointSpec?.ports?.isEmpty == false { return "published ports" }
        if spec.taskTemplate.logDriver != nil { return "a log driver" }
        if let reach = ServiceCopy.reach(of: spec, mounts: container?.mounts ?? [], snapshot) { return "\(reach)" }
        if let group = spec.group {
            let mains = group.mainNames(spec.labels).flatMap { snapshot.named(Service.self, $0) }
            return mains.allSatisfy { $0.spec.stack == spec.stack } ? nil : "a group with a service outside of it"
        }
        return nil
    }

    /// A setting with which the service can connect to the outside; nil if it has none.
    static func outboundAccess(of spec: ServiceSpec, _ snapshot: Snapshot) -> String? {
        if spec.hasNoNetwork || spec.group != nil { return nil }
        // A service without networks gets a way out, and another stack's internal network may have a mail server.
        let networks = spec.attachedNetworks.map { snapshot.get(Network.self, $0.target) }
        let isClosed = networks.allSatisfy { $0?.isInternal == true && $0?.labels[StackLabel.name] == spec.stack }
        if networks.isEmpty || !isClosed { return "other networks than its own internal ones" }
        return spec.taskTemplate.containerSpec?.usesOwnResolver == true ? nil : "a name server"
    }

    /// Whether everybody can reach the tasks through a route.
    static func isOpen(_ route: WebRoute) -> Bool {
        route.reachesTasks && route.files.users == nil && route.options.login == nil
            && (route.options.audience == nil || route.options.exemptPaths != nil)
            && route.options.allowedRanges?.contains {
                $0.cut(byte: "/").after.flatMap { Int($0) } ?? 0 < shortestPrefix
            } ?? true
    }
}

extension Snapshot {
    /// The stack whose data a preview or a staging stack has a copy of; nil for all other stacks.
    func dataSource(of stack: String) -> String? {
        read(StackSettings.self, stack, \.dataSource) ?? nil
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
