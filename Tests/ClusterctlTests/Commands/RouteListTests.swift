import Model
import Platform
import Testing

@testable import clusterctl

@Suite(.timeLimit(.minutes(10))) struct RouteListTests {
    @Test func aRouteWithoutTasksSaysWhetherOnlyTheLeaderIsMissing() {
        let route = RouteSummary(id: "db.test", url: "http://db.test", tls: .off, serviceID: "db", service: "db")
        func cell(_ labels: [String: String], ready: UInt64) -> String {
            let spec = ServiceSpec(
                name: "db", labels: labels, taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "db:1")))
            var service = Service(id: "db", createdAt: .zero, spec: spec)
            service.serviceStatus = ServiceStatus(runningTasks: ready, desiredTasks: 2, completedTasks: 0)
            return RouteList.tasks(of: route, [service])
        }
        #expect(cell(["martlet.leader": "tcp:81"], ready: 2) == "no ready leader")
        #expect(cell(["martlet.leader": "tcp:81"], ready: 0) == "none ready")
        #expect(cell([:], ready: 2) == "none ready")
    }
}
