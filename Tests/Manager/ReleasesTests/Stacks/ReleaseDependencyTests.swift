import Compose
import HTTP
import Model
import Platform
import Testing

@testable import APIClient
@testable import ManagerTestSupport
@testable import Stacks

@Suite(.timeLimit(.minutes(15))) struct ReleaseDependencyTests {
    private let chain = """
        services:
          db: {image: "web:1", deploy: {replicas: 0}}
          app: {image: "web:1", deploy: {replicas: 0}, depends_on: {db: {condition: service_started, restart: true}}}
          web: {image: "web:1", deploy: {replicas: 0}, depends_on: {app: {condition: service_started, restart: true}}}
          other: {image: "web:1", deploy: {replicas: 0}, depends_on: [db]}
        """

    @Test(arguments: [
        ("", "1 done"), ("x-martlet: {failure_action: rollback}", "1 failed"),
        ("  other: {image: 'web:1', deploy: {replicas: 0}, depends_on: [broken]}", "1 failed"),
    ])
    func failureOfADependencyCountsUnlessItIsOptional(more: String, state: String) async throws {
        let cluster = try await ReleaseCluster()
        try await cluster.deploy(
            """
            services:
              broken: {image: "web:1"}
              app: {image: "web:1", deploy: {replicas: 0}, depends_on: {broken: {condition: service_healthy, required: false}}}
            \(more)
            """)
        #expect(cluster.states == [state] && cluster.services["shop_app"] != nil, "\(cluster.releases)")
    }

    @Test func newBuildOfATagRestartsItsDependentsOnce() async throws {
        let cluster = try await ReleaseCluster()
        try await cluster.deploy(chain, digest: "1")
        var spec = try ReleaseCluster.spec(chain)
        for service in spec.stack.services {
            let digest = String(repeating: service.key == "db" ? "2" : "1", count: 64)
            spec.images[service.name] = .init(name: "web:1@sha256:" + digest)
        }
        for _ in 1...2 {
            try await cluster.engine().call(.post, EngineClient.releases(of: "shop"), json: spec)
            try await cluster.lead()
            let restarts = cluster.services.mapValues { $0.spec.taskTemplate.forceUpdate ?? 0 }
            #expect(restarts == ["shop_db": 0, "shop_app": 1, "shop_web": 1, "shop_other": 0])
        }
    }

    @Test(arguments: [false, true]) func dueRestartsOfAnUnfinishedReleaseAreCarriedOver(isDone: Bool) throws {
        var next = try ReleaseCluster.spec(chain)
        var former = next
        former.reruns = ["shop_app": 0, "shop_web": 0]
        let services = next.stack.services.map { service -> Service in
            var spec = service.spec
            if service.key == "app" { spec.taskTemplate.forceUpdate = 1 }
            return Service(id: service.key, createdAt: .zero, spec: spec)
        }
        let state = StackState(services: services)
        var release = StackRelease(stack: "shop", number: 1, reason: "deploy", at: .zero)
        release.state = isDone ? .done : .failed
        try next.continuing(StackBasis([release]) { _ in former }, in: state)
        #expect(next.dueReruns(in: state) == (isDone ? [] : ["web"]))
    }
}
