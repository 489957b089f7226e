import APIClient
import Compose
package import Model
import Platform
import RouteLabels

extension ReleaseSpec {
    /// The effects that stand first in every plan, and need a user's agreement: a route's protection gets weaker, a port opens beside one,
    /// a service with data gets an older version, or a database gets a second server.
    ///
    /// - Parameters:
    ///   - present: the services that the stack has now.
    ///   - returnsData: for a rollback, whether the data returns too; nil for other releases.
    package func hazards(over present: [Service], readsTraefikLabels: Bool, returnsData: Bool? = nil) -> [String] {
        let written = stack.services.filter { !spared.contains($0.name) }
        let specs = written.map { service in
            var spec = service.spec
            spec.endpointSpec?.ports = (service.spec.endpointSpec?.ports ?? []) + service.portRanges.map(\.port)
            return spec
        }
        let protections = RouteProtections(running: present, readsTraefikLabels: readsTraefikLabels)
        let byName = present.byName
        let others = written.flatMap { service in
            let older =
                returnsData == true || restored?.contains(service.name) == true
                ? nil
                : byName[service.name].flatMap {
                    olderImage(of: service, than: $0.spec, isRollback: returnsData != nil)
                }
            let servers = secondServer(of: service.spec, after: byName[service.name]?.spec)
            return [older, servers].compactMap(\.self)
        }
        return (protections.hazards(in: specs + untouched(among: present)) + others).map(Terminal.harmless)
    }

    /// A service keeps its number of replicas while that in the files stays the same.
    private func secondServer(of spec: ServiceSpec, after running: ServiceSpec?) -> String? {
        var spec = spec
        if let written = running?.labels?[Label.replicas.name], written == spec.labels?[Label.replicas.name] {
            spec.mode = running?.mode
        }
        return SeparateDatabases.hazard(of: spec, after: running)
    }

    private func olderImage(of service: StackService, than running: ServiceSpec, isRollback: Bool) -> String? {
        let (before, after) = (
            running.pinnedImage, images[service.name].map { PinnedImage($0.name) } ?? service.spec.pinnedImage
        )
        let hasData = service.spec.taskTemplate.containerSpec?.mounts?.contains {
            $0.type != .tmpfs && $0.type != .image && $0.readOnly != true
        }
        guard hasData == true, before.repository == after.repository else { return nil }
        let (old, new) = (ImageVersion(tag: before.tag), ImageVersion(tag: after.tag))
        let start = "\(service.name) has data, and gets an older version of \(after.repository)"
        if let old, let new, before.tag != after.tag {
            return new.precedes(old) ? "\(start): \(after.tag) after \(before.tag)" : nil
        }
        let differs = before.tag != after.tag || after.digest != nil && before.digest != after.digest
        return isRollback && differs ? "\(start): that of an earlier release" : nil
    }
}
