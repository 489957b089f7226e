import DNS
import Images
import Platform
import Testing

@testable import Engine

@Suite struct LinkTests {
    private func member(
        _ name: String, at address: String, on network: String = "n1", links: [String] = []
    ) throws -> LocalNetworks.Member {
        var specification = ContainerSpecification(
            id: name, name: name, image: "web:1",
            network: ContainerNetwork(namespacePath: nil, hosts: "", resolverConfiguration: ""))
        specification.standalone = StandaloneOptions(networkMode: network)
        specification.standalone?.network = ContainerNetworkOptions()
        specification.standalone?.network?.endpoints[network] = EndpointOptions(links: links)
        let record = ContainerRecord(
            specification: specification,
            image: try #require(ContentDigest("sha256:" + String(repeating: "0", count: 64))),
            arguments: [], stopSignal: 15, createdAt: .zero)
        let prefix = try #require(IPv4Prefix(address + "/24"))
        var place = ContainerPlace()
        place.endpoints = [
            .init(
                id: "e", networkID: network, networkName: network, interface: "eth0", address: prefix,
                mac: MACAddress(derivedFrom: prefix.address), gateway: nil, aliases: [], hasNames: true)
        ]
        return LocalNetworks.Member(record, place: place)
    }

    /// A restarted container has another address, and whoever links to it must find it there.
    @Test func linkedNamesFollowTheContainer() throws {
        var members = [
            "web": try member("web", at: "10.0.0.2", links: ["db:database", "gone", "far"]),
            "db": try member("db", at: "10.0.0.3"), "far": try member("far", at: "10.0.1.2", on: "n2"),
        ]
        let names = { (members: [String: LocalNetworks.Member]) in
            LocalNetworks.linkedNames(of: members).map {
                ($0.id, $0.entries.map { "\($0.name) \($0.addresses)" })
            }
        }
        let first = names(members)
        #expect(first.map(\.0) == [SandboxRegistration.linksID(ofContainer: "web")])
        let address = { (text: String) in "\([HostAddress.ipv4(IPv4Address(text) ?? .any)])" }
        #expect(first.first?.1 == ["database \(address("10.0.0.3"))", "db \(address("10.0.0.3"))"])
        members["db"] = try member("db", at: "10.0.0.9")
        #expect(names(members).first?.1.first == "database \(address("10.0.0.9"))")
        members["db"]?.name = "store"
        members["db"]?.formerNames = ["db"]
        #expect(names(members).first?.1.first == "database \(address("10.0.0.9"))")
        members["db"] = nil
        #expect(names(members).isEmpty)
    }

    @Test(
        arguments: [
            ("db", "db", "db"), ("db:data", "db", "data"), ("/db:/web/data", "db", "data"), ("/db", "db", "db"),
        ])
    func linksAsClientsWriteThem(_ text: String, _ container: String, _ alias: String) {
        let link = ContainerLink(text)
        #expect(link.container == container)
        #expect(link.alias == alias)
        #expect(ContainerLink(link.text(of: "web")) == link)
    }

    /// As dockerd 20.10 sets them for `docker run --name web --link db:my-db`.
    @Test func variablesTellOfPortsAndEnvironment() throws {
        let ports = try ContainerPort.list("5432/tcp") + ContainerPort.list("53/udp")
        let variables = ContainerLink("db:my-db").variables(
            for: "web", address: try #require(IPv4Address("172.17.0.2")), ports: ports,
            environment: ["PATH=/bin", "HOME=/", "MODE=a=b", "EMPTY="])
        #expect(
            variables == [
                "MY_DB_PORT=udp://172.17.0.2:53", "MY_DB_PORT_53_UDP=udp://172.17.0.2:53",
                "MY_DB_PORT_53_UDP_ADDR=172.17.0.2", "MY_DB_PORT_53_UDP_PORT=53", "MY_DB_PORT_53_UDP_PROTO=udp",
                "MY_DB_PORT_5432_TCP=tcp://172.17.0.2:5432", "MY_DB_PORT_5432_TCP_ADDR=172.17.0.2",
                "MY_DB_PORT_5432_TCP_PORT=5432", "MY_DB_PORT_5432_TCP_PROTO=tcp", "MY_DB_NAME=/web/my-db",
                "MY_DB_ENV_MODE=a=b", "MY_DB_ENV_EMPTY=",
            ])
    }
}
