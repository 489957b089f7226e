import APIClient
import ControlAPI
import Model
import Planning
import RouteLabels
import Stacks
import Store

extension Transaction {
    /// Restores the protections that a failed release has removed or widened, and closes the ports that it has published beside them.
    /// The rest of it stays as far as it has come, but no visitor may reach more than the definition in force allows.
    ///
    /// The same goes for the releases that the ended one has replaced, because it may have kept or never reached their changes.
    ///
    /// - Parameter ended: a release that is done or has failed.
    /// - Returns: a sentence for the release's failure; nil if no route was open.
    mutating func closeRoutes(after ended: StackRelease) throws -> String? {
        let releases = snapshot.releases(of: ended.stack)
        var withdrawn = ended.state == .failed ? [ended] : []
        var next = ended.number
        for earlier in releases.reversed() where earlier.state == .replaced && earlier.successor == next {
            withdrawn.append(earlier)
            next = earlier.number
        }
        guard !withdrawn.isEmpty, let inForce = ended.state == .done ? ended : releases.inForce,
            let defined = try? snapshot.spec(of: inForce)
        else { return nil }
        let closed = defined.closingRoutes(
            openedBy: withdrawn.compactMap { try? snapshot.spec(of: $0) }, in: snapshot.services(of: ended.stack))
        let reason =
            ended.state == .failed ? "release \(ended.number) has failed" : "release \(ended.number - 1) was replaced"
        for service in closed { try put(protected: service, because: reason) }
        guard !closed.isEmpty else { return nil }
        let names = closed.compactMap(\.name).sorted().joined(separator: ", ")
        return "The routes of \(names) have the protections of release \(inForce.number) again"
    }

    /// Stores a service whose route labels the leader has changed, or whose ports it has closed.
    mutating func put(protected given: Service, because reason: String) throws {
        var service = given
        let former = get(Service.self, service.id)
        // A release names a secret without the version that `secret update` has given it.
        service.spec.labels = RouteLabels.renaming(.secret, in: service.spec.labels ?? [:]) { name in
            snapshot.all(Secret.self) { $0.baseName == name }.max { $0.number < $1.number }?.spec.name ?? name
        }
        service.specBase = service.version
        // A port on a task's node closes only with that task, so even a paused update has to go on.
        let hostPorts = { (spec: ServiceSpec?) in (spec?.endpointSpec?.ports ?? []).filter { $0.publishMode == .host } }
        if hostPorts(service.spec) != hostPorts(former?.spec) {
            service.specVersion = service.version
            service.updateStatus = nil
        }
        try put(service)
        try VersionHistory.note(service, after: former, by: nil, reason, in: &self)
    }
}
