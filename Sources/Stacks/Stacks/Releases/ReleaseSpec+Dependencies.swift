import APIClient
import Compose
package import Model

/// The options `required` and `restart` of `depends_on`.
extension ReleaseSpec {
    /// Whether the release succeeds although this service fails: all its dependents have `required: false`, and no rollback is wanted.
    package func toleratesFailure(of service: Service) -> Bool {
        guard !stack.rollsBack, let key = stack.services.first(where: { $0.name == service.name })?.key else {
            return false
        }
        let dependents = stack.services.filter { $0.dependencies[key] != nil }
        return !dependents.isEmpty && dependents.allSatisfy { $0.optionalDependencies?.contains(key) == true }
    }

    /// Adds the services to `reruns` that restart with one that gets another digest. Clients plan before the digests are known.
    package mutating func restartDependents(ofNewImagesAmong services: [Service]) {
        let present = services.byName
        var replaced: Set<String> = []
        // Each service comes after its dependencies.
        for service in stackToWrite.services {
            guard let running = present[service.name]?.spec else { continue }
            if let wanted = images[service.name]?.digest, let digest = running.pinnedImage.digest, wanted != digest {
                replaced.insert(service.key)
            } else if !replaced.isDisjoint(with: service.restartsWith ?? []) {
                reruns[service.name] = running.taskTemplate.forceUpdate ?? 0
                replaced.insert(service.key)
            }
        }
    }
}
