import DockerAPI
import Model
import Planning
import Platform

extension ServiceValidation {
    /// Refuses options that no node could run the service's containers with.
    static func checkOptions(_ container: ContainerSpec, _ limits: Resources?) throws {
        do {
            _ = try Capabilities.adjusted(
                adding: container.capabilityAdd ?? [], dropping: container.capabilityDrop ?? [])
            for limit in container.ulimits ?? [] {
                try UlimitNames.check(limit.name, soft: limit.soft, hard: limit.hard)
            }
            try container.options.check(memory: limits?.memoryBytes, nanoCPUs: limits?.nanoCPUs)
        } catch {
            switch error {
            case .invalid(let text): throw invalid("ContainerSpec: \(text)")
            case .unsupported(let text): throw Refusal(.unsupported, text)
            }
        }
        try checkPlaceholders(container)
        for mode in [container.options.ipcMode, container.options.pidMode] where mode?.hasPrefix("container:") == true {
            throw unsupported("'\(mode ?? "")' in a service, whose nodes have no such container,")
        }
    }

    /// Refuses mistyped labels of isolation, which would leave the containers without it, and settings that contradict it.
    static func checkIsolation(_ spec: ServiceSpec) throws(Refusal) {
        for key in (spec.labels ?? [:]).keys.sorted() where key.hasPrefix(bytes: Label.namespace) {
            guard
                let meant = Isolation.labelNames.first(where: { Suggestion.distance(String(key.prefix(80)), $0) <= 2 })
            else { continue }
            guard key == meant else { throw Refusal(.invalid, "the label \(key) is unknown. Did you mean \(meant)?") }
        }
        do {
            try spec.effectiveTaskSpec.containerSpec?.hostOptions?.checkIsolation(isOnHostNetwork: spec.isOnHostNetwork)
        } catch { throw Refusal(.invalid, "\(error)") }
    }

    /// Refuses placeholders that stand for nothing, and host names and mounts that no container can have with them.
    private static func checkPlaceholders(_ container: ContainerSpec) throws {
        let task = ClusterTask(
            id: "task", createdAt: .zero, spec: TaskSpec(containerSpec: container), serviceID: "service",
            serviceName: "web",
            slot: 1)
        let expanded: ContainerSpec
        do {
            expanded = try container.expanded(for: TaskPlaceholders(task, nodeID: "node", node: nil))
        } catch { throw invalid("ContainerSpec: \(error)") }
        for (given, mount) in zip(container.mounts ?? [], expanded.mounts ?? []) {
            try Refusal.naming(.mount(given.target)) { try MountValidation.check(mount) }
        }
        do {
            try NameFiles.check(hostname: expanded.hostname ?? "")
            try NameFiles.check(container.hosts ?? [], "host entry")
            try NameFiles.check(container.dnsConfig?.search ?? [], "DNS search domain")
            try NameFiles.check(container.dnsConfig?.options ?? [], "DNS option")
        } catch { throw invalid("ContainerSpec: \(error)") }
    }
}
