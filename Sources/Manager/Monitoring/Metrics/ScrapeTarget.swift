import Model
import Planning
import Platform
import Store

/// One element of the list that Prometheus' `http_sd` reads ("Writing HTTP service discovery" in its documentation).
struct ScrapeTarget: Codable, Equatable {
    let targets: [String]
    let labels: [String: String]

    private init(host: String, port: UInt16, labels: [String: String?]) {
        targets = [host.contains(byte: ":") ? "[\(host)]:\(port)" : "\(host):\(port)"]
        self.labels = labels.compactMapValues(\.self)
    }

    /// The nodes that the caller may read. Those that are down stay, so that Prometheus shows them as down.
    static func nodes(in view: AccessView, port: UInt16) -> [ScrapeTarget] {
        view.all(Node.self).compactMap { node in
            node.status.address.map { ScrapeTarget(host: $0, port: port, labels: ["node": node.description.hostname]) }
        }
    }

    /// The running tasks of the services that have a `MetricsPage`.
    ///
    /// - Parameter networkIDs: the networks of Prometheus, the preferred one first. Tasks on none of them are left out, unless they use
    ///   the network of their host. If it is empty, each task has the address of its first network.
    static func tasks(in view: AccessView, on networkIDs: [String]) -> [ScrapeTarget] {
        view.snapshot.all(Service.self) { $0.spec.drillID == nil }.flatMap { service -> [ScrapeTarget] in
            guard let page = try? MetricsPage(service.spec) else { return [] }
            return view.snapshot.tasks(ofService: service.id).compactMap { task in
                guard task.status.state == .running, task.desiredState == .running, view.shows(task),
                    let nodeID = task.nodeID, view.snapshot.isUp(nodeID)
                else { return nil }
                let node = view.snapshot.get(Node.self, nodeID).flatMap { view.shows($0) ? $0 : nil }
                guard let host = address(of: task, on: networkIDs, node: node, in: view.snapshot) else { return nil }
                let labels = [
                    "service": service.name, "stack": service.spec.stack, "slot": task.slot.map(String.init),
                    "node": node?.description.hostname, "__meta_martlet_task_id": task.id,
                    "__metrics_path__": page.path,
                ]
                return ScrapeTarget(host: host, port: page.port, labels: labels)
            }
        }
    }

    private static func address(of task: ClusterTask, on networkIDs: [String], node: Node?, in snapshot: Snapshot)
        -> String?
    {
        // A member of a group shares the addresses of its main task.
        let owner = task.mainTask.flatMap { snapshot.get(ClusterTask.self, $0.id) } ?? task
        if owner.spec.networks?.contains(where: { $0.target == NetworkAttachmentConfig.host }) == true {
            return node?.status.address
        }
        // No service can reach another one through the network of published ports, or through that of the proxy.
        let usable = (owner.networksAttachments ?? []).filter { attachment in
            snapshot.read(Network.self, attachment.network.id) { $0.ingress || $0.isForProxy == true } == false
        }
        let shared = networkIDs.flatMap { id in usable.filter { $0.network.id == id } }
        return (networkIDs.isEmpty ? usable : shared).first?.addresses.first.map { String($0.cut(byte: "/").before) }
    }
}
