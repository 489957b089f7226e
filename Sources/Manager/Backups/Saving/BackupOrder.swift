import Compose
import ControlAPI
package import Model
import Stacks
package import Store

/// Puts the data of a service before that of the services which depend on it. Pure.
///
/// An application stores a file, and then a row that names it. With the database saved first, a restore finds the file of each row.
package struct BackupOrder {
    private let services: MountingServices
    /// The length of the longest chain of `depends_on` that begins at a service, by its name.
    private var depths: [String: Int] = [:]

    package init(_ snapshot: Snapshot) {
        services = MountingServices(snapshot)
        for stack in Set(snapshot.all(Service.self).compactMap(\.spec.stack)) {
            guard let release = snapshot.releases(of: stack).basis, let spec = try? snapshot.spec(of: release) else {
                continue
            }
            var byKey: [String: Int] = [:]
            for service in spec.stack.services {
                byKey[service.key] = service.dependencies.keys.map { byKey[$0, default: 0] + 1 }.max() ?? 0
                depths[service.name] = byKey[service.key]
            }
        }
    }

    /// The groups in stages, of which each is saved before the next.
    package func stages(of groups: [[ClusterVolume]]) -> [[[ClusterVolume]]] {
        Dictionary(grouping: groups, by: depth).sorted { $0.key < $1.key }.map(\.value)
    }

    /// 0 for the data of a service that depends on no other.
    package func depth(of group: [ClusterVolume]) -> Int {
        group.flatMap(services.uses).filter(\.writes).map { depths[$0.service.name ?? ""] ?? 0 }.min() ?? 0
    }
}
