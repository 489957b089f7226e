import Model
import Testing

@testable import Discovery

@Suite struct TaskRegistrationTests {
    private func instances(
        _ service: Service, env: [String]? = nil, _ state: TaskState = .running
    ) -> [TaskRegistration.Instance] {
        instances(of: makeTask("t1", of: service, on: "id1", state, env: env), service)
    }

    private func instances(of task: ClusterTask, _ service: Service) -> [TaskRegistration.Instance] {
        let node = makeNode("id1", "host1")
        let registration = TaskRegistration(like: task, service: .init(service), node: node.description)
        return TaskRegistration.Health(task).map { registration.instances(of: task, $0, on: "host1") } ?? []
    }

    private static let http = PortConfig(targetPort: 80, publishedPort: 8_080)
    private static let https = PortConfig(targetPort: 443, publishedPort: 8_443)

    @Test func aTaskIsAnInstanceWithItsNodesPort() {
        let found = instances(makeService("s", "web", labels: ["team": "a"], ports: [Self.http]))
        var expected = CatalogService(
            node: "host1", id: "web.1.t1", name: "web", port: 8_080, meta: ["team": "a"], taskID: "t1")
        expected.networks = InstanceNetworks([NetworkAddress(networkID: "n", address: "10.1.0.1")], port: 80)
        #expect(found.map(\.service) == [expected])
        #expect(found[0].check.status == .passing && found[0].check.serviceID == "web.1.t1")
    }

    @Test func withoutAPublishedPortItIsReachedOnItsNetwork() {
        let found = instances(makeService("s", "web"), .starting)
        #expect(found.map(\.service.address) == ["10.1.0.1"] && found.map(\.service.port) == [0])
        #expect(found.map(\.check.status) == [.critical])
    }

    @Test func aJobIsNoServiceUnlessItHasAPort() {
        for (ports, count) in [([], 0), ([Self.http], 1)] {
            let service = makeService("s", "backup", ports: ports)
            var task = makeTask("t1", of: service, on: "id1")
            task.jobIteration = ObjectVersion()
            #expect(instances(of: task, service).count == count)
        }
    }

    @Test func whatHasNoNetworkIsNoService() {
        let service = makeService("s", "batch")
        var task = makeTask("t1", of: service, on: "id1")
        task.spec.networks = [NetworkAttachmentConfig(target: NetworkAttachmentConfig.noNetwork)]
        #expect(instances(of: task, service).isEmpty)
    }

    /// scenarios.md, Catalog, 2.
    @Test(
        arguments: [
            ([], ["web-80", "web-443"]), (["SERVICE_NAME=site"], ["site-80", "site-443"]),
            (["SERVICE_NAME=site", "SERVICE_443_NAME=https"], ["site-80", "https"]),
            (["SERVICE_443_IGNORE=true"], ["web"]), (["SERVICE_IGNORE=1"], []),
        ] as [([String], [String])])
    func severalPortsAreNamedAsRegistratorDoes(env: [String], names: [String]) {
        #expect(
            instances(makeService("s", "web", ports: [Self.https, Self.http]), env: env).map(\.service.name) == names)
    }

    @Test func onePublishedPortKeepsThePlainName() {
        let found = instances(makeService("s", "web", ports: [Self.http]), env: ["SERVICE_NAME=site"])
        #expect(found.map(\.service.name) == ["site"])
    }

    @Test func labelsSayMoreThanVariables() {
        let dns = PortConfig(transport: .udp, targetPort: 53, publishedPort: 53)
        let service = makeService(
            "s", "dns",
            labels: ["SERVICE_TAGS": #"a,b\,c,"#, "SERVICE_53_REGION": "eu", "SERVICE_REGION": "us", "id": "kept"],
            ports: [dns])
        let found = instances(
            service, env: ["SERVICE_TAGS=x", "SERVICE_OWNER={{.Service.Name}}", "SERVICE_ID=mine", "PATH=/"])
        #expect(found.map(\.service.tags) == [["a", "b,c", "udp"]])
        #expect(found.map(\.service.meta) == [["region": "eu", "owner": "dns", "id": "kept"]])
        #expect(found.map(\.service.id) == ["dns.1.t1"])
    }
}
