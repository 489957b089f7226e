import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Planning

/// Services on networks that have IPv6 as well.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct IPv6NetworkTests {
    @Test func tasksHaveAnAddressOfEachKindOnNodesWithIPv6() throws {
        var world = try World(seed: 7, nodes: 2)
        try world.change(Node.self, "node1") { $0.abilities = [] }
        let now = world.now
        try world.commit { tx in
            var network = Network(
                id: "six", createdAt: now, name: "six",
                ipam: .init(config: [.init(subnet: "fd00:5::/64", gateway: "fd00:5::1")]))
            network.enableIPv6 = true
            try tx.put(network)
            let spec = ServiceSpec(
                name: "web",
                taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "bb:1"), networks: [.init(target: "six")]),
                mode: .replicated(3))
            let rules = ServiceRules(view: try AccessView(tx.snapshot, tokenID: nil))
            try tx.put(try rules.create(spec, id: "web", at: now))
        }
        try world.settle()
        let network = try #require(world.snapshot.get(Network.self, "six"))
        #expect(network.ipam.config?.map(\.isIPv6) == [false, true])
        let pair = SubnetPair(try #require(network.subnet), try #require(network.ipv6Subnet))
        let tasks = world.running("web")
        #expect(tasks.map(\.nodeID) == ["node2", "node2", "node2"])
        for task in tasks {
            let attachment = try #require(task.networksAttachments?.first)
            let address = try #require(attachment.prefixes.first)
            #expect(attachment.addresses == ["\(address)", "\(pair.prefix(like: address.address))"])
        }
    }
}
