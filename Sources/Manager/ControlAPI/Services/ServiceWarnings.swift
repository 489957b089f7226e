import Balancing
import Dispatcher
import DockerAPI
import Model
import NetworkPolicy
import Planning
import Platform
import RouteLabels
import Scheduler
import Store

/// Finds settings that are accepted but have no effect. Most of them are typing errors.
enum ServiceWarnings {
    /// Warnings of one kind in one answer.
    private static let limit = 10

    /// The labels that a mistyped one may mean, sorted.
    static let knownLabels = Label.ofServices.filter { !$0.isFamily }.map(\.name).sorted().filter {
        $0.hasPrefix(bytes: Label.namespace) && !$0.hasPrefix(bytes: Label.stackNotes.prefix)
    }

    /// - Parameters:
    ///   - former: the service before the change; nil for a new one.
    ///   - snapshot: for the warnings that depend on the nodes.
    static func list(for service: Service, after former: Service?, _ snapshot: Snapshot? = nil) -> [String] {
        let parts: [[String]] = [
            unknownLabels(service.spec), idleLabels(service.spec), unknownSpreads(service.spec),
            canaries(service, after: former), stopsFirst(service.spec), PolicyValidation.warnings(about: service.spec),
            DatabaseVersion.warnings(for: service, after: former),
            snapshot.map { PortWarnings.warnings(for: service, after: former, $0) } ?? [],
            snapshot.map { openToNeighbours(service.spec, $0) } ?? [],
        ]
        return parts.flatMap(\.self)
    }

    private static func openToNeighbours(_ spec: ServiceSpec, _ snapshot: Snapshot) -> [String] {
        let networks = spec.attachedNetworks.compactMap { snapshot.get(Network.self, $0.target) }
        guard let network = networks.first(where: { $0.isDefault == true }), spec.hasProtectedRoute else { return [] }
        let name = spec.name ?? ""
        return [
            "all services on \(network.networkName) reach \(name) without the checks of its route. To keep them out, run "
                + "'clusterctl service update \(name) --network-rm \(network.networkName)'"
        ]
    }

    private static func stopsFirst(_ spec: ServiceSpec) -> [String] {
        guard spec.asksForOverlap, let volume = spec.exclusiveVolume else { return [] }
        return [
            "updates of \(spec.name ?? "") stop the old task first, because two tasks would write to the volume \(volume.prefix(80)). "
                + "Set the label \(Label.shareVolumes)=true if the program allows that"
        ]
    }

    private static func unknownLabels(_ spec: ServiceSpec) -> [String] {
        let unknown = (spec.labels ?? [:]).keys.filter {
            Label.isReserved($0) && Label.declaration(of: $0) == nil && !RouteLabels.isLabel($0)
        }
        return unknown.sorted().prefix(limit).map { label in
            let meant =
                Suggestion.nearest(to: label, among: knownLabels)
                ?? knownLabels.first { Suggestion.distance(label, $0) <= 3 }
            return "the label \(label.prefix(80)) is unknown and has no effect. "
                + (meant.map { "Did you mean \($0)?" } ?? "The manual lists all labels")
        }
    }

    /// Labels that need another one.
    private static func idleLabels(_ spec: ServiceSpec) -> [String] {
        let schedule = "a schedule. Add \(spec.stack == nil ? "--schedule or " : "")the label \(Label.schedule)"
        let needs = [
            (Label.scheduleTimeZone.name, spec.isScheduled, schedule),
            (Label.scheduleOverlap.name, spec.isScheduled, schedule),
            (Label.scheduleDeadline.name, spec.isScheduled, schedule),
            (Label.updateKeep.name, spec.asksForBlueGreen, "\(Label.updateStrategy)=blue-green"),
            (Label.scaleRequests.name, RouteSet.mayBeIn(spec), "a route"),
            (Label.maxErrors.name, RouteSet.mayBeIn(spec), "a route"),
            (
                Label.scaleTimeZone.name, spec.labels?[Label.scaleSchedule.name] != nil,
                "the label \(Label.scaleSchedule)"
            ),
        ]
        return needs.filter { label, isMet, _ in !isMet && spec.labels?[label] != nil }
            .map { label, _, need in "the label \(label) has no effect without \(need)" }
    }

    private static func unknownSpreads(_ spec: ServiceSpec) -> [String] {
        let keys = (spec.taskTemplate.placement?.preferences ?? []).compactMap(\.spread?.descriptor)
        return keys.filter { Constraint.Subject($0) == nil }.prefix(limit).map { String($0.prefix(80)) }.map { key in
            "spreading over '\(key)' has no effect, because nodes have no such property. "
                + "Did you mean '\(ConstraintError.suggestion(for: key))'?"
        }
    }

    private static func canaries(_ service: Service, after former: Service?) -> [String] {
        guard let former, former.specVersion != service.specVersion, let canaries = service.openCanaries,
            let replicas = service.spec.replicas, replicas > 0, canaries >= replicas
        else { return [] }
        return [
            "the update does not wait for 'clusterctl service promote': the number of canaries (\(canaries)) is not below the "
                + "number of replicas (\(replicas))"
        ]
    }
}
