import DockerAPI
import Images
import Platform
import Testing

@testable import Engine

struct ContainerFilterTests {
    /// `docker run -p 8099:80 --expose 443`, and it has not been started.
    @Test func createdContainerExposesPortsAndPublishesNone() throws {
        var specification = ContainerSpecification(
            id: "c", name: "web", image: "web:1",
            network: ContainerNetwork(namespacePath: nil, hosts: "", resolverConfiguration: ""))
        specification.standalone = StandaloneOptions()
        var options = ContainerNetworkOptions()
        options.portBindings["80/tcp"] = [.init(hostIP: nil, hostPort: "8099")]
        options.exposedPorts = ["443/tcp"]
        specification.standalone?.network = options
        let record = ContainerRecord(
            specification: specification,
            image: try #require(ContentDigest("sha256:" + String(repeating: "0", count: 64))),
            arguments: [], stopSignal: 15, createdAt: .zero)
        #expect(record.filteredPorts.published.isEmpty)
        #expect(try record.filteredPorts.exposed == Set(ContainerPort.list("80") + ContainerPort.list("443")))
    }
}
