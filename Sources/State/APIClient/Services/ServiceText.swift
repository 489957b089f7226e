package import Model
import Platform

extension Service {
    /// `replicated`, `global`, `replicated job` or `global job`.
    package var modeText: String {
        if spec.mode?.global != nil { return "global" }
        if spec.mode?.replicatedJob != nil { return "replicated job" }
        if spec.mode?.globalJob != nil { return "global job" }
        return "replicated"
    }

    /// `2/3`: tasks that run, of those that should. Of jobs, also how many have completed.
    package var replicasText: String {
        let desired = serviceStatus?.desiredTasks ?? spec.mode?.replicated?.replicas ?? 0
        let text = "\(serviceStatus?.runningTasks ?? 0)/\(desired)"
        if !spec.isJob, desired > 0, serviceStatus?.runningTasks == 0, !lacksTasks { return text + " (completed)" }
        guard spec.isJob else { return text + (isSleeping ? " (asleep)" : "") }
        let completed = serviceStatus?.completedTasks ?? 0
        return text + " (\(completed)/\(spec.mode?.replicatedJob?.totalCompletions ?? completed + desired) completed)"
    }

    /// `*:8080->80/tcp, *:53->53/udp (host)`: those in host mode are open only on nodes that run a task.
    package var portsText: String {
        let addresses = PortAddresses(of: spec)
        return (endpoint.ports ?? spec.endpointSpec?.ports ?? []).map { port in
            port.text(addresses) + (port.publishMode == .host ? " (host)" : "")
        }.joined(separator: ", ")
    }
}

extension Service {
    /// One sentence for each port that does not lead to the service everywhere. For a service read with `status=true`.
    package func portWarnings(nodes: [String: String]) -> [String] {
        let taken = serviceStatus?.takenPorts ?? []
        let ports = Set(taken.map { "\($0.port)/\($0.transport.rawValue)" })
        return ports.sorted().map { port in
            let places = taken.filter { "\($0.port)/\($0.transport.rawValue)" == port }
                .map { nodes[$0.nodeID] ?? $0.nodeID }.sorted().joined(separator: ", ")
            return Terminal.harmless(
                "port \(port) does not lead to \(name ?? id) on \(places): another program there uses it")
        }
    }
}

extension ServiceSpec {
    /// The image without the digest that may be behind its tag.
    package var imageText: String { PinnedImage(taskTemplate.containerSpec?.image ?? "").withoutManifest }
}

extension PortConfig {
    /// `*:8080->80/tcp`, as Docker prints a published port.
    package var text: String { text(nil) }

    /// `127.0.0.1:8080->80/tcp` if the service names addresses for it.
    package func text(_ addresses: PortAddresses?) -> String {
        let address =
            addresses?[self]?.map { $0.length == 32 ? "\($0.address)" : "\($0)" }.joined(separator: "+") ?? "*"
        return "\(address):\(publishedPort.map { "\($0)" } ?? "")->\(targetPort)/\((transport ?? .tcp).rawValue)"
    }
}
