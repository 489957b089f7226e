import Model
import Store

@testable import ControlAPI
@testable import Dispatcher
@testable import Planning

extension World {
    /// A cluster with the tokens `red` and `blue`. Each has a domain of its own, and both have `shared.test`.
    static func withTeamsAndDomains() throws -> World {
        var world = try World(seed: 30, nodes: 2)
        for team in ["red", "blue"] {
            var rule = AccessPolicy.Rule(kind: .any, access: .write, labels: ["team=\(team)"])
            rule.domains = ["\(team).test", "shared.test"]
            let token = AccessToken(
                id: team, createdAt: world.now, name: team, hash: team, policy: .init(rules: [rule]))
            try world.commit { try $0.put(token) }
        }
        return world
    }

    /// Changes the settings of the proxy as its route does.
    mutating func changeProxy(_ change: (inout ProxySettings) -> Void) throws {
        try commit { transaction in
            var configuration = transaction.proxyConfiguration
            let former = configuration.settings
            change(&configuration.settings)
            try RouteClaims.apply(configuration.settings, after: former, in: &transaction)
            try transaction.put(configuration)
        }
    }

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
