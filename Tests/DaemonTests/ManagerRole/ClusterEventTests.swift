import Engine
import Model
import Platform
import Testing

@testable import Daemon
@testable import Store

/// What `GET /events` tells of the cluster (moby, daemon/events.go).
@Suite struct ClusterEventTests {
    private let now = Timestamp(seconds: 2_000)
    private let past = Timestamp(seconds: 1_000)

    private func event<Object: ClusterObject>(_ old: Object?, _ new: Object?) -> EngineEvent? {
        let row = { (object: Object?) in object.map { Row($0, version: 1, encoded: []) } }
        return EngineEvent(
            Change(table: Object.table, id: (new ?? old)?.id ?? "", old: row(old), new: row(new)), at: now)
    }

    private var service: Service {
        Service(
            id: "s1", createdAt: past,
            spec: ServiceSpec(
                name: "shop", taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "web:1")),
                mode: .replicated(2)))
    }

    private var node: Node {
        Node(
            id: "n1", createdAt: past, spec: NodeSpec(role: .worker),
            description: NodeDescription(
                hostname: "host1", platform: .init(architecture: "x86_64", os: "linux"), resources: Resources(),
                engine: EngineDescription(engineVersion: "1")), status: NodeStatus(state: .ready))
    }

    @Test func creationAndRemovalNameTheObject() {
        #expect(
            event(nil, service)
                == EngineEvent("service", "create", id: "s1", attributes: ["name": "shop"], scope: .swarm, at: past))
        #expect(
            event(service, nil)
                == EngineEvent("service", "remove", id: "s1", attributes: ["name": "shop"], scope: .swarm, at: now))
        #expect(event(nil, node)?.attributes == ["name": "host1"])
        let secret = Secret(id: "x1", createdAt: past, spec: FileSpec(name: "key"))
        #expect(event(nil, secret)?.type == "secret")
        #expect(event(Config(id: "c1", createdAt: past, spec: FileSpec(name: "conf")), nil)?.type == "config")
        #expect(event(nil, Network(id: "w1", createdAt: past, name: "app"))?.attributes == ["name": "app"])
    }

    @Test func updatesSayWhatChanged() {
        var changed = service
        changed.spec.mode = .replicated(3)
        changed.spec.taskTemplate.containerSpec?.image = "web:2"
        changed.updateStatus = UpdateStatus(state: "updating")
        let update = event(service, changed)
        #expect(update?.action == "update")
        #expect(
            update?.attributes == [
                "name": "shop", "image.old": "web:1", "image.new": "web:2", "replicas.old": "2", "replicas.new": "3",
                "updatestate.new": "updating",
            ])
        var drained = node
        drained.spec.availability = .drain
        drained.status.state = .down
        #expect(
            event(node, drained)?.attributes == [
                "name": "host1", "availability.old": "active", "availability.new": "drain", "state.old": "ready",
                "state.new": "down",
            ])
    }

    @Test func bookkeepingIsNoEvent() {
        var counted = service
        counted.endpoint.virtualIPs = [.init(networkID: "w1", address: "10.0.1.2/24")]
        #expect(event(service, counted) == nil)
        var certified = node
        certified.clusterAddress = "192.0.2.1:2377"
        #expect(event(node, certified) == nil)
        let network = Network(id: "w1", createdAt: past, name: "app")
        var prepared = network
        prepared.labels = ["seen": "1"]
        #expect(event(network, prepared) == nil)
        #expect(EngineEvent(Change(table: "nothing", id: "1", old: nil, new: nil), at: now) == nil)
    }
}
