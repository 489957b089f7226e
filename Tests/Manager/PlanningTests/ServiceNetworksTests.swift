import Model
import Store
import TestSupport
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Planning

/// What proxies read of a service's networks.
@Suite(.timeLimit(.minutes(15))) struct ServiceNetworksTests {
    /// scenarios.md, What scrapers and proxies expect, 13: a proxy takes the first network that it shares with the service.
    @Test func networksAreInTheListAndKeepTheirOrder() throws {
        var world = try World(seed: 13, nodes: 2)
        let now = world.now
        // Their IDs have another order than the service's networks.
        let networks = ["public", "db"]
        try world.commit { transaction in
            for name in networks { try transaction.put(Network(id: name, createdAt: now, name: "\(name)-net")) }
            let spec = ServiceSpec(
                name: "web",
                taskTemplate: TaskSpec(
                    containerSpec: ContainerSpec(image: "bb:1"), networks: networks.map { .init(target: $0) }),
                mode: .replicated(2), endpointSpec: EndpointSpec(ports: [PortConfig(targetPort: 80)]))
            let rules = ServiceRules(view: try AccessView(transaction.snapshot, tokenID: nil))
            try transaction.put(try rules.create(spec, id: "web", at: now))
        }
        try world.settle()
        let first = try #require(world.snapshot.get(Service.self, "web")?.endpoint.virtualIPs)
        #expect(first.map(\.networkID) == networks)
        for image in ["bb:2", "bb:3"] {
            try world.updateService("web") { $0.taskTemplate.containerSpec?.image = image }
            try world.settle()
            #expect(world.snapshot.get(Service.self, "web")?.endpoint.virtualIPs == first)
            let tasks = world.running("web")
            #expect(tasks.count == 2 && tasks.allSatisfy { $0.spec.containerSpec?.image == image })
            for task in tasks {
                let ids = task.networksAttachments?.map(\.network.id) ?? []
                #expect(ids == networks + ["ingressnet"])
                #expect(ids.allSatisfy { world.snapshot.get(Network.self, $0) != nil })
            }
        }
    }
}
