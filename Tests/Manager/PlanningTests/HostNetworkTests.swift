import HTTP
import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Planning

/// Services whose containers use the network of their node, or none.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct HostNetworkTests {
    @Test(arguments: ["host", "none"]) func tasksHaveNoAddressesOfTheirOwn(network: String) throws {
        var world = try World(seed: 7, nodes: 2)
        let spec = ServiceSpec(
            name: "exporter",
            taskTemplate: TaskSpec(
                containerSpec: ContainerSpec(image: "bb:1"), networks: [.init(target: network)]),
            mode: .global)
        let now = world.now
        try world.commit { tx in
            let rules = ServiceRules(view: try AccessView(tx.snapshot, tokenID: nil))
            try tx.put(try rules.create(spec, id: "exporter", at: now))
        }
        try world.settle()
        #expect(world.running("exporter").count == 2)
        #expect(
            world.running("exporter").allSatisfy {
                $0.networksAttachments == [.init(network: .init(id: network, name: network), addresses: [])]
            })
        let revision = world.store.revision
        for _ in 0..<20 { try world.reconcile() }
        #expect(world.store.revision == revision, "nothing is left to plan")

        // No object of the cluster stands for the network, and yet it is not missing.
        try world.apply("exporter") { rules, service in
            var spec = service.spec
            spec.taskTemplate.networks = nil
            return try rules.change(service, to: spec)
        }
        try world.settle()
        try world.apply("exporter") { rules, service in try rules.rollBack(service, to: 1, at: now) }
        #expect(world.snapshot.get(Service.self, "exporter")?.spec.attachedNetworks.map(\.target) == [network])
    }

    @Test(arguments: [
        (#"[{"Target":"host"},{"Target":"app"}]"#, "", "can have no other networks"),
        (#"[{"Target":"host"}]"#, #","EndpointSpec":{"Ports":[{"TargetPort":80}]}"#, "Leave out published ports"),
        (#"[{"Target":"none"},{"Target":"app"}]"#, "", "can have no other networks"),
        (#"[{"Target":"none"}]"#, #","EndpointSpec":{"Ports":[{"TargetPort":80}]}"#, "Leave out published ports"),
    ])
    func invalidServiceOnAPredefinedNetworkIsRefused(networks: String, more: String, words: String) async throws {
        try await TestAPI.run { api in
            try await api.cluster.addNetwork("app", subnet: "10.1.0.0/24", vni: 5000)
            let body = TestAPI.service("x", task: #","Networks":\#(networks)"#, more: more)
            let answer = try await api.call(.post, "/services/create", body)
            #expect(answer.status >= 400 && answer.text.contains(words), "\(answer.text)")
        }
    }
}
