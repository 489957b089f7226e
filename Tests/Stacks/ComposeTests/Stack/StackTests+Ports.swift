import DockerAPI
import Model
import Testing

@testable import Compose

/// Published ports.
extension StackTests {
    /// Nothing is opened to more than was asked for.
    @Test func portsOfOneAddressAreOpenThereOrNowhere() throws {
        let stack = try ProjectFiles([
            "compose.yaml":
                "services: {db: {image: a, ports: [\"127.0.0.1:5432:5432/udp\", \"127.0.0.1:9:8\", \"127.0.0.1::7\", \"[::1]:1:1\", \"0.0.0.0:80:80\"]}}"
        ]).stack()
        #expect(stack["db"]?.spec.endpointSpec?.ports?.map(\.targetPort) == [5432, 8, 80])
        #expect(stack["db"]?.spec.labels?[Label.localPorts.name] == "5432/udp,9/tcp")
        #expect(stack.notices.count == 2)
        #expect(stack.notices[1].message.contains("on ::1 alone"))
    }

    @Test func aPortOnSeveralAddressesIsPublishedOnce() throws {
        let spec = try service("ports: [\"10.0.0.5:5432:5432\", \"127.0.0.1:5432:5432\", \"10.0.0.6:53:53/udp\"]").spec
        #expect(spec.endpointSpec?.ports?.map(\.publishedPort) == [5432, 53])
        #expect(spec.labels?[Label.portAddresses.name] == "10.0.0.5:5432/tcp,10.0.0.6:53/udp")
        #expect(spec.labels?[Label.localPorts.name] == "5432/tcp")
    }

    @Test func portsHaveRangesAndProtocols() throws {
        let ports = try service("ports: [\"3000-3001:90-91/udp\", 80, {target: 1, published: \"2\", mode: host}]").spec
            .endpointSpec?.ports
        #expect(
            ports == [
                .init(transport: .udp, targetPort: 90, publishedPort: 3000),
                .init(transport: .udp, targetPort: 91, publishedPort: 3001), .init(targetPort: 80),
                .init(targetPort: 1, publishedPort: 2, publishMode: .host),
            ])
        for port in ["0", "65536", "80-70", "1-5:1-4", "a", "1:2:3:x", ""] {
            let files = ProjectFiles(["compose.yaml": "services: {web: {image: a, ports: [\"\(port)\"]}}"])
            #expect(files.problem().hasPrefix("compose.yaml:1: port '\(port)'"))
        }
    }

    /// Which ports are free is known when the stack is deployed.
    @Test func rangeForOneContainerPortIsLeftToTheDeployment() throws {
        let stack = try ProjectFiles([
            "compose.yaml": """
            services:
              web:
                image: a
                ports:
                  - "8000-9000:80/udp"
                  - {target: 443, published: "8443-8444", mode: host, name: tls}
                  - {target: "90-91", published: "9000-9001", mode: host}
                  - "127.0.0.1:70-71:70"
                deploy: {replicas: 2}
            """
        ]).stack()
        let service = try #require(stack["web"])
        #expect(
            service.portRanges == [
                .init(port: .init(transport: .udp, targetPort: 80), published: 8000...9000, isLocal: false),
                .init(
                    port: .init(name: "tls", targetPort: 443, publishMode: .host), published: 8443...8444,
                    isLocal: false),
                .init(port: .init(targetPort: 70), published: 70...71, isLocal: true),
            ])
        #expect(
            service.spec.endpointSpec?.ports == [
                .init(targetPort: 90, publishedPort: 9000, publishMode: .host),
                .init(targetPort: 91, publishedPort: 9001, publishMode: .host),
            ])
        #expect(stack.notices.map(\.place?.line) == [6])
        #expect(stack.notices.first?.message.hasPrefix("all tasks publish the same port of 8443-8444") == true)
    }

    @Test(arguments: [
        ("{target: 80-82, published: 8080-8081}", "services.web.ports: target and published must have the same number"),
        ("{target: 0}", "services.web.ports.target must be a port from 1 to 65535"),
        ("{target: 1, published: 9-8}", "services.web.ports.published must be a port from 1 to 65535"),
        ("{published: 80}", "services.web.ports: a port needs a target"),
        ("\"1-2000:1-2000\"", "port '1-2000:1-2000': a range can have at most 1000 container ports"),
    ])
    func wrongPortsAreExplained(port: String, problem: String) {
        let files = ProjectFiles(["compose.yaml": "services: {web: {image: a, ports: [\(port)]}}"])
        #expect(files.problem().hasPrefix("compose.yaml:1: \(problem)"), "\(files.problem())")
    }
}
