import Engine
import Platform
import Testing

@testable import Daemon

/// scenarios.md, Catalog, 2: the rules of Registrator.
@Suite struct ContainerServicesTests {
    private func registrations(
        _ environment: [String] = [], _ labels: [String: String] = [:], ports: [(UInt16, UInt16)]
    ) -> [ContainerServices.Registration] {
        ContainerServices(
            name: "c1", environment: environment, labels: labels,
            ports: ports.map { PublishedPort(containerPort: $0.0, hostPort: $0.1) }
        ).registrations
    }

    @Test func onlyWhoAsksIsRegistered() {
        #expect(registrations(["A=b"], ports: [(80, 8080)]).isEmpty)
        #expect(registrations(["SERVICE_NAME=web"], ports: []).isEmpty)
        let one = registrations(
            ["SERVICE_NAME=web", "SERVICE_TAGS=a,b"], ["SERVICE_REGION": "eu"], ports: [(80, 8080)])
        #expect(one.map(\.name) == ["web"] && one.map(\.port) == [8080] && one.map(\.id) == ["container:c1:80"])
        #expect(one.first?.tags == ["a", "b"] && one.first?.meta == ["region": "eu"] && one.first?.address == "")
    }

    @Test func severalPortsAreSeveralServices() {
        let both = [(UInt16(80), UInt16(8080)), (443, 8443)]
        #expect(registrations(["SERVICE_NAME=web"], ports: both).map(\.name) == ["web-80", "web-443"])
        #expect(
            registrations(["SERVICE_NAME=web", "SERVICE_443_NAME=https"], ports: both).map(\.name) == [
                "web-80", "https",
            ])
        #expect(
            registrations([], ["SERVICE_NAME": "web", "SERVICE_443_IGNORE": "true"], ports: both).map(\.name) == ["web"]
        )
        #expect(registrations(["SERVICE_443_NAME=https"], ports: both).map(\.name) == ["https"])
    }

    @Test func checksAreOfThePortOnThisHost() {
        let ports = [PublishedPort(containerPort: 80, hostAddress: IPv4Address(192, 0, 2, 1), hostPort: 8080)]
        let settings = ["SERVICE_NAME=web", "SERVICE_CHECK_HTTP=health", "SERVICE_80_CHECK_INTERVAL=5s"]
        let web = ContainerServices(name: "c1", environment: settings, labels: [:], ports: ports).registrations.first
        #expect(
            web?.check == .init(http: "http://192.0.2.1:8080/health", interval: "5s") && web?.address == "192.0.2.1")
        let tcp = registrations(["SERVICE_NAME=db", "SERVICE_CHECK_TCP=true"], ports: [(5432, 5432)]).first
        #expect(tcp?.check == .init(tcp: "127.0.0.1:5432", interval: "10s"))
    }
}
