import APIClient
import ControlAPI
import Model
import Planning
import RouteLabels
import Stacks
import Store

extension Transaction {
    /// Restores the protections that a failed release has removed or widened. The rest of it stays as far as it has come, but no
    /// visitor may reach more than the definition in force allows.
    ///
    /// - Returns: a sentence for the release's failure; nil if it has opened no route.
    mutating func closeRoutes(openedBy failed: StackRelease) throws -> String? {
        guard let inForce = snapshot.releases(of: failed.stack).inForce,
            let defined = try? snapshot.spec(of: inForce), let cause = try? snapshot.spec(of: failed)
        else { return nil }
        let closed = defined.closingRoutes(openedBy: cause, in: snapshot.services(of: failed.stack))
        for var service in closed {
            let former = get(Service.self, service.id)
            // A release names a secret without the version that `secret update` has given it.
            service.spec.labels = RouteLabels.renaming(.secret, in: service.spec.labels ?? [:]) { name in
                snapshot.all(Secret.self) { $0.baseName == name }.max { $0.number < $1.number }?.spec.name ?? name
            }
            service.specBase = service.version
            try put(service)
            try VersionHistory.note(service, after: former, by: nil, "release \(failed.number) has failed", in: &self)
        }
        guard !closed.isEmpty else { return nil }
        let names = closed.compactMap(\.name).sorted().joined(separator: ", ")
        return "The routes of \(names) have the protections of release \(inForce.number) again"
    }
}
