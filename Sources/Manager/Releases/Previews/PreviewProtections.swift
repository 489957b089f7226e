import ControlAPI
import Model
import Planning
import Platform
import RouteLabels
import Stacks
import Store

/// The leader's loop that gives running previews the protections that their stack has got since their last push.
///
/// It changes only labels, so no task is replaced. It never removes a protection.
struct PreviewProtections: Sendable {
    let api: ClusterAPI

    /// Runs until the term ends.
    func run() async {
        let loop = ControlLoop(
            to: "protect previews", on: api.clock, rest: .times(20, within: .milliseconds(100)...(.seconds(2))))
        let tables: [any ClusterObject.Type] = [
            Service.self, StackSettings.self, StackRelease.self, ProxyConfiguration.self,
        ]
        await loop.run(watching: tables, in: api.store) {
            try await round()
            return nil
        }
    }

    func round() async throws {
        let snapshot = api.snapshot
        for record in snapshot.all(StackSettings.self, where: { $0.preview != nil })
        where !Self.changedServices(of: record.id, in: snapshot).isEmpty {
            try await api.update { transaction in
                for service in Self.changedServices(of: record.id, in: transaction.snapshot) {
                    try transaction.put(protected: service, because: "its stack has a stricter protection")
                }
            }
        }
    }

    /// The services of a preview that lack a protection of its stack, with that protection.
    private static func changedServices(of name: String, in snapshot: Snapshot) -> [Service] {
        guard let preview = snapshot.get(StackSettings.self, name)?.preview else { return [] }
        let services = snapshot.services(of: name).filter { RouteLabels.areIn($0.spec.labels) }
        let options = snapshot.get(StackSettings.self, preview.parent)?.previewOptions
        guard !services.allSatisfy({ hasOwnProtection($0.spec, options) }) else { return [] }
        let (releases, readsTraefikLabels) = (
            snapshot.releases(of: preview.parent), snapshot.proxySettings.readsTraefikLabels == true
        )
        // A release that is under way may still fail, so its routes must not admit anybody else to the preview.
        let isSettled = releases.last?.isUnderWay != true
        var specs = services.map(\.spec)
        if !isSettled, let inForce = releases.inForce, let definition = try? snapshot.spec(of: inForce) {
            RouteProtections(of: definition.definedServices, readsTraefikLabels: readsTraefikLabels)
                .pass(toDeployedPreview: &specs, onlyIfStricter: true)
        }
        // The stack's range may be too wide for `PreviewRules`.
        RouteProtections(running: snapshot.services(of: preview.parent), readsTraefikLabels: readsTraefikLabels)
            .pass(toDeployedPreview: &specs, onlyIfStricter: !isSettled || preview.hasData == true)
        return zip(services, specs).filter { $0.spec != $1 }.map { service, spec in
            var changed = service
            changed.spec = spec
            return changed
        }
    }

    /// Whether the routes have what the stack's owner has chosen for previews. Those of an earlier push may lack it.
    private static func hasOwnProtection(_ spec: ServiceSpec, _ options: StackSettings.PreviewOptions?) -> Bool {
        let labels = spec.labels ?? [:]
        return RouteLabels.lists(in: labels).allSatisfy { list in
            options?.allow != nil && labels["\(list).allow"] != nil
                || options?.auth != nil && labels["\(list).auth"] != nil
        }
    }
}
