import Compose
import ControlAPI
package import Model
import Planning
import Stacks
package import Store

extension Snapshot {
    /// The tasks of a service that are running their first start, and for each slot that a failed one blocks, its last task.
    package func unfinishedFirstStarts(of service: Service) -> [ClusterTask] {
        guard taskSet(ofService: service.id).contains(where: { $0.status.containerStatus?.firstStart != nil }) else {
            return []
        }
        return Slot.group(tasks(ofService: service.id)).compactMap { slot in
            let started = slot.tasks.last { $0.status.state >= .starting }
            guard let task = started, task.status.state != .shutdown else { return nil }
            guard let failed = task.failedFirstStart else { return task.runningFirstStart == nil ? nil : task }
            // The next task carries out the user's choice.
            return failed.choice(among: slot.tasks.last?.data?.choices ?? []) == nil ? task : nil
        }
    }

    /// The names of the services that an automatic rollback leaves as they are, because it would cut off their first start.
    ///
    /// A service that the rollback would give its earlier version is among them only if its data could not be used afterwards.
    func servicesInFirstStart(despite rollback: ReleaseSpec) -> [String] {
        services(of: rollback.stack.name).filter { service in
            let isNew = !rollback.stack.services.contains { $0.name == service.name }
            return unfinishedFirstStarts(of: service).contains {
                $0.runningFirstStart != nil && (isNew || $0.data?.guardsFirstStart == true)
            }
        }.compactMap(\.name).sorted()
    }
}

extension ReleaseSpec {
    /// See `StackRelease.healthyDependencies`.
    var healthyDependencies: [String]? {
        let keys = Set(stack.services.flatMap { $0.dependencies.filter { $0.value == .healthy }.keys })
        guard !keys.isEmpty else { return nil }
        return stack.services.filter { keys.contains($0.key) }.map(\.name).sorted()
    }
}
