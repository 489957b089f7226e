import Model
import Store

@testable import Manager

extension World {
    /// Creates or changes a service with two replicas by the rules of the API.
    ///
    /// - Parameter team: the token, whose label the service gets; nil for an administrator.
    mutating func route(
        _ name: String, _ routes: String?, as team: String? = nil, labels: [String: String] = [:],
        change: (inout ServiceSpec) -> Void = { _ in }
    ) throws {
        let former = snapshot.get(Service.self, name)
        let task = TaskSpec(containerSpec: ContainerSpec(image: "bb:1"))
        var spec = former?.spec ?? ServiceSpec(name: name, taskTemplate: task, mode: .replicated(2))
        spec.labels = labels
        spec.labels?["martlet.route"] = routes
        spec.labels?["team"] = team
        change(&spec)
        let rules = ServiceRules(view: try AccessView(snapshot, tokenID: team))
        let service = try former.map { try rules.change($0, to: spec) } ?? rules.create(spec, id: name, at: now)
        try commit { try $0.put(service) }
    }
}
