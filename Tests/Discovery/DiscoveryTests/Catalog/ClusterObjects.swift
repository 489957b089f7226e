import Model
import Platform

@testable import Discovery
@testable import Store

/// A member; its address ends in the digits of its ID.
func makeNode(_ id: String, _ hostname: String, _ state: NodeState = .ready, createdAt: Int64 = 1) -> Node {
    let number = id.filter(\.isNumber)
    return Node(
        id: id, createdAt: .init(seconds: createdAt), spec: NodeSpec(role: .worker),
        description: NodeDescription(
            hostname: hostname, platform: .init(architecture: nil, os: nil), resources: Resources(),
            engine: .init(engineVersion: "1")), status: NodeStatus(state: state, address: "10.0.0.\(number)"))
}

func makeService(_ id: String, _ name: String, labels: [String: String]? = nil, ports: [PortConfig] = []) -> Service {
    var service = Service(
        id: id, createdAt: .init(seconds: 1),
        spec: ServiceSpec(name: name, labels: labels, taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "i"))))
    service.endpoint.ports = ports.isEmpty ? nil : ports
    return service
}

func makeTask(
    _ id: String, of service: Service, slot: Int = 1, on node: String?, _ state: TaskState = .running,
    env: [String]? = nil
) -> ClusterTask {
    var task = ClusterTask(
        id: id, createdAt: .init(seconds: 1),
        spec: TaskSpec(containerSpec: ContainerSpec(image: "i", env: env)), serviceID: service.id,
        serviceName: service.spec.name ?? "", slot: slot, nodeID: node)
    task.status.state = state
    task.networksAttachments = [
        NetworkAttachment(network: .init(id: "in", name: "ingress"), addresses: ["10.255.0.9/16"]),
        NetworkAttachment(network: .init(id: "n", name: "back"), addresses: ["10.1.0.\(slot)/24"]),
    ]
    return task
}

extension LoneMember {
    /// Creates the object, or puts it in the place of what it was.
    func put<Object: ClusterObject>(_ object: Object) async throws {
        try await store.update(through: self, at: .init(seconds: 2)) { try $0.put(object) }
    }
}
