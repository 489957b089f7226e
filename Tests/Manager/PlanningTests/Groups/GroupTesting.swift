import Model
import Platform
import Store
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Planning

/// Shared by the tests of groups: `web` is the main service, and `proxy` runs beside it.
protocol GroupTesting {}

extension GroupTesting {
    func create(
        _ name: String, _ mode: ServiceMode = .replicated(1), labels: [String: String]? = nil, image: String = "bb:1",
        in world: inout World, _ body: (inout ServiceSpec) -> Void = { _ in }
    ) throws {
        var spec = ServiceSpec(
            name: name, labels: labels,
            taskTemplate: TaskSpec(
                containerSpec: ContainerSpec(image: image), restartPolicy: RestartPolicy(delay: 1_000_000_000)),
            mode: mode)
        body(&spec)
        let (now, made) = (world.now, spec)
        try world.commit { tx in
            let rules = ServiceRules(view: try AccessView(tx.snapshot, tokenID: nil))
            try tx.put(try rules.create(made, id: name, at: now))
        }
    }

    func world(_ mode: ServiceMode, nodes: Int = 3, seed: UInt64 = 7) throws -> World {
        var world = try World(seed: seed, nodes: nodes)
        try create("web", mode, in: &world)
        try create("proxy", labels: ["martlet.group": "web"], in: &world)
        try world.settle()
        return world
    }

    /// Each task of `web` has exactly one of `proxy`, on its node.
    func expectPairs(_ world: World, count: Int, _ place: SourceLocation = #_sourceLocation) {
        let (mains, members) = (world.running("web"), world.running("proxy"))
        #expect(mains.count == count, sourceLocation: place)
        #expect(members.count == count, sourceLocation: place)
        #expect(Set(members.compactMap(\.mainTask?.id)) == Set(mains.map(\.id)), sourceLocation: place)
        for task in members {
            let main = mains.first { $0.id == task.mainTask?.id }
            #expect(main?.nodeID == task.nodeID && main?.slot == task.slot, sourceLocation: place)
        }
    }
}
