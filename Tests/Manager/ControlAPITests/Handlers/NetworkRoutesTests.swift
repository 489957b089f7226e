import HTTP
import Model
import Platform
import Store
import Testing

@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(15))) struct NetworkRoutesTests {
    private func create(_ api: TestAPI, _ body: String) async throws -> TestAPI.Answer {
        try await api.call(.post, "/networks/create", body)
    }

    @Test func aNetworkFromItsCreationToItsEnd() async throws {
        try await TestAPI.run { api in
            let answer = try await create(
                api,
                #"{"Name":"app","Driver":"overlay","CheckDuplicate":true,"IPAM":{"Config":[{"Subnet":"10.9.0.0/24"}]}}"#
            )
            #expect(answer.status == 201, "\(answer.text)")
            let id = try #require(answer.member("Id"))
            let network = try await api.get("/networks/app").decode(Network.self)
            #expect(network.id == id)
            #expect(network.ipam.config?.first?.gateway == "10.9.0.1")
            #expect(try await api.get("/networks/app", query: [("scope", "local")]).status == 404)
            let again = try await create(api, #"{"Name":"APP"}"#)
            #expect(again.status == 409 && again.text.contains("already exists"))
            #expect(try await api.call(.delete, "/networks/\(id)").status == 204)
            #expect(try await api.call(.delete, "/networks/\(id)").status == 404)
        }
    }

    static let refused: [(String, Int)] = [
        (#"{"Name":""}"#, 400), (#"{"Name":"host"}"#, 403), (#"{"Name":"none"}"#, 403), (#"{"Name":"bridge"}"#, 403),
        (#"{"Name":"a","Driver":"macvlan"}"#, 501), (#"{"Name":"a","Ingress":true,"EnableIPv6":true}"#, 501),
        (#"{"Name":"a","EnableIPv6":true,"Options":{"com.docker.network.driver.mtu":"1279"}}"#, 400),
        (#"{"Name":"a","ConfigOnly":true}"#, 501), (#"{"Name":"a","ConfigFrom":{"Network":"b"}}"#, 501),
        (#"{"Name":"a","Ingress":true}"#, 409), (#"{"Name":"a","Ingress":true,"Attachable":true}"#, 400),
        (#"{"Name":"a","EnableIPv4":false}"#, 501), (#"{"Name":"a","Scope":"local"}"#, 400),
        (#"{"Name":"a","Ingress":true,"Options":{"encrypted":""}}"#, 409),
        (#"{"Name":"a","Options":{"com.docker.network.driver.mtu":"x"}}"#, 400),
        (#"{"Name":"a","Options":{"com.docker.network.driver.mtu":"99999999999"}}"#, 400),
        (#"{"Name":"a","IPAM":{"Driver":"weave"}}"#, 501),
        (#"{"Name":"a","IPAM":{"Config":[{"Subnet":"10.9.0.0/33"}]}}"#, 400),
        (#"{"Name":"a","IPAM":{"Config":[{"Subnet":"10.9.0.1/24"}]}}"#, 400),
        (#"{"Name":"a","IPAM":{"Config":[{"Subnet":"fd00::1/64"}]}}"#, 400),
        (#"{"Name":"a","IPAM":{"Config":[{"Subnet":"fe80::/64"}]}}"#, 400),
        (#"{"Name":"a","IPAM":{"Config":[{"Subnet":"fd00::/121"}]}}"#, 400),
        (#"{"Name":"a","IPAM":{"Config":[{"Subnet":"fd00::/64"},{"Subnet":"fd01::/64"}]}}"#, 501),
        (#"{"Name":"a","IPAM":{"Config":[{"Subnet":"fd00::/64","Gateway":"fd00::2"}]}}"#, 501),
        (#"{"Name":"a","IPAM":{"Config":[{"Subnet":"fd00::/64","IPRange":"fd00::/80"}]}}"#, 501),
        (#"{"Name":"a","IPAM":{"Config":[{"Subnet":"10.9.0.0/30"}]}}"#, 400),
        (#"{"Name":"a","IPAM":{"Config":[{"Subnet":"10.255.4.0/24"}]}}"#, 403),
        (#"{"Name":"a","IPAM":{"Config":[{"Subnet":"10.9.0.0/24","Gateway":"10.8.0.1"}]}}"#, 400),
        (#"{"Name":"a","IPAM":{"Config":[{"Subnet":"10.9.0.0/24","IPRange":"10.8.0.0/28"}]}}"#, 400),
        (#"{"Name":"a","IPAM":{"Config":[{"Subnet":"10.9.0.0/24","IPRange":"10.9.0.0/16"}]}}"#, 400),
        (#"{"Name":"a","IPAM":{"Config":[{"Gateway":"10.9.0.1"}]}}"#, 400),
        (#"{"Name":"a","IPAM":{"Config":[{"Subnet":"10.9.0.0/24"},{"Subnet":"10.8.0.0/24"}]}}"#, 501),
        (#"{"Name":"a","IPAM":{"Config":[{"Subnet":"10.9.0.0/24","AuxiliaryAddresses":{"a":"10.8.0.9"}}]}}"#, 400),
        ("{", 400), ("", 400), ("[]", 400), (#"{"Name":["a"]}"#, 400),
    ]

    @Test(arguments: refused) func invalidNetworkIsRefused(body: String, status: Int) async throws {
        try await TestAPI.run { api in
            let answer = try await create(api, body)
            #expect(answer.status == status, "\(answer.text)")
            #expect(api.cluster.snapshot.count(Network.self) == 1)
        }
    }

    @Test func theOptionEncryptedMakesANetworkEncrypted() async throws {
        try await TestAPI.run { api in
            let body = #"{"Name":"safe","Options":{"encrypted":""}}"#
            let open = try await create(api, #"{"Name":"open","Options":{"encrypted":"false"}}"#)
            #expect(open.status == 201)
            let safe = try await create(api, body)
            #expect(safe.status == 201)
            let networks = api.cluster.snapshot.all(Network.self)
            #expect(networks.filter(\.isEncrypted).map(\.networkName) == ["safe"])
        }
    }

    @Test func networksWithIPv6HaveASubnetOfEachKind() async throws {
        try await TestAPI.run { api in
            let body =
                #"{"Name":"six","EnableIPv6":true,"IPAM":{"Config":[{"Subnet":"fd00:5::/64"},{"Subnet":"10.5.0.0/24"}]}}"#
            #expect(try await create(api, body).status == 201)
            let six = try await api.get("/networks/six").decode(Network.self)
            #expect(six.enableIPv6)
            #expect(six.ipam.config?.map(\.subnet) == ["10.5.0.0/24", "fd00:5::/64"])
            #expect(six.ipam.config?.map(\.gateway) == ["10.5.0.1", "fd00:5::1"])
            let overlapping = try await create(api, #"{"Name":"b","IPAM":{"Config":[{"Subnet":"fd00:5::/48"}]}}"#)
            #expect(overlapping.status == 403 && overlapping.text.contains("of network six"), "\(overlapping.text)")

            // Without a wish, each has one of its own.
            for name in ["c", "d"] {
                #expect(try await create(api, #"{"Name":"\#(name)","EnableIPv6":true}"#).status == 201)
            }
            let own = api.cluster.snapshot.all(Network.self).compactMap(\.ipv6Subnet)
            #expect(Set(own).count == 3 && own.allSatisfy { $0.length == 64 && "\($0)".hasPrefix("fd") })
        }
    }

    @Test func newNetworksKeepAwayFromWhatHostsUse() async throws {
        try await TestAPI.run { api in
            func hostUses(_ subnets: [String]) async throws {
                try await api.cluster.change(Node.self, "n1") {
                    $0.description.hostNetwork = HostNetwork(subnets: subnets.compactMap { IPv4Prefix($0) })
                }
            }
            try await api.cluster.addNode("n1")
            try await hostUses(["10.0.0.0/16", "10.1.0.128/25"])
            #expect(api.cluster.snapshot.freeSubnet()?.description == "10.2.0.0/24")

            // One that its user chose is made, with a warning.
            let chosen = try await create(api, #"{"Name":"a","IPAM":{"Config":[{"Subnet":"10.0.7.0/24"}]}}"#)
            #expect(chosen.status == 201)
            #expect(chosen.member("Warning")?.hasPrefix("10.0.7.0/24 overlaps 10.0.0.0/16, which n1 uses") == true)
            #expect(try await create(api, #"{"Name":"b"}"#).member("Warning") == "")

            // The surroundings of the hosts are the last resort.
            try await hostUses((0...255).map { "10.\($0).0.0/24" })
            #expect(api.cluster.snapshot.freeSubnet()?.description == "10.0.1.0/24")

            try await hostUses(["10.0.0.0/8"])
            let refused = try await create(api, #"{"Name":"c"}"#)
            #expect(refused.status == 409)
            #expect(refused.text.contains("n1 reaches 10.0.0.0/8"), "\(refused.text)")
            #expect(refused.text.contains("--subnet"), "\(refused.text)")
        }
    }

    @Test func aChangedPoolServesNewNetworksEvenBesideAHost() async throws {
        try await TestAPI.run { api in
            func change(_ ranges: String, size: Int = 26) async throws -> TestAPI.Answer {
                try await api.call(
                    .post, "/cluster/network/pool", #"{"DefaultAddrPool":[\#(ranges)],"SubnetSize":\#(size)}"#)
            }
            try await api.cluster.addNode("n1")
            try await api.cluster.change(Node.self, "n1") {
                $0.description.hostNetwork = HostNetwork(subnets: [IPv4Prefix("10.9.0.0/24")].compactMap(\.self))
            }
            try await api.cluster.addNetwork("app", subnet: "10.1.0.0/24", vni: 5000)
            for ranges in ["", #""10.9.0.0/24""#, #""10.9.0.1/16""#, #""nonsense""#] {
                #expect(try await change(ranges).status == 400, "\(ranges)")
            }
            let ingress = try #require(api.cluster.snapshot.all(Network.self).first(where: \.ingress)?.subnet)
            for (range, reason) in [
                ("127.0.0.0/8", "loopback"), ("224.0.0.0/8", "multicast"), ("169.254.0.0/16", "link-local"),
                ("0.0.0.0/0", "reserved"), ("10.200.0.0/27", "smaller than one subnet"),
                ("\(ingress)", "ingress network"),
            ] {
                let answer = try await change("\"\(range)\"")
                #expect(answer.status == 400 && answer.text.contains(reason), "\(answer.text)")
            }
            #expect(try await change(#""10.9.0.0/16""#, size: 30).status == 400)
            #expect(try await api.get("/cluster/network/pool").decode(AddressPool.self) == .standard)

            #expect(try await change(#""10.9.0.0/16","10.8.0.0/16""#).status == 200)
            #expect(api.cluster.snapshot.freeSubnet()?.description == "10.9.1.0/26")
            #expect(api.cluster.snapshot.named(Network.self, "app").first?.subnet?.description == "10.1.0.0/24")
        }
    }

    @Test func aNetworkInUseStays() async throws {
        try await TestAPI.run { api in
            try await api.cluster.addNetwork("app", subnet: "10.1.0.0/24", vni: 5000)
            try await api.cluster.addService("web", networks: ["app"])
            let answer = try await api.call(.delete, "/networks/app")
            #expect(answer.status == 409 && answer.text.contains("in use by service web"))
            try await api.cluster.change(Service.self, "web") { $0.spec.taskTemplate.networks = nil }
            try await api.cluster.addNode("n1")
            try await api.cluster.addTask("t1", node: "n1", addresses: ["app": "10.1.0.3/24"])
            #expect(try await api.call(.delete, "/networks/app").text.contains("in use by task t1"))
            let advice = "still on it: web. Replace their tasks with 'clusterctl service update --force SERVICE'"
            #expect(try await api.call(.delete, "/networks/app").text.contains(advice))

            // The service goes: the network follows once its task has stopped.
            try await api.cluster.write { $0.delete(Service.self, "web") }
            async let removal = api.call(.delete, "/networks/app")
            try await Task.sleep(for: .milliseconds(100))
            #expect(api.cluster.snapshot.count(Network.self) == 2)
            try await api.cluster.change(ClusterTask.self, "t1") { $0.status.state = .shutdown }
            #expect(try await removal.status == 204)
        }
    }

    @Test func addressesComeFromTheRangeAndNobodyGetsAnothersOne() async throws {
        try await TestAPI.run { api in
            let body =
                #"{"Name":"app","IPAM":{"Config":[{"Subnet":"10.9.0.0/24","IPRange":"10.9.0.17/29","#
                + #""AuxiliaryAddresses":{"router":"10.9.0.18"}}]}}"#
            #expect(try await create(api, body).status == 201)
            let network = try await api.get("/networks/app").decode(Network.self)
            #expect(network.ipam.config?.first?.ipRange == "10.9.0.16/29")
            #expect(network.ipam.config?.first?.auxiliaryAddresses == ["router": "10.9.0.18"])
            var book = AddressBook()
            book.sync(networks: [network], at: .zero)
            let given = try (0..<7).map {
                try book.allocate(network.id, for: .task("\($0)", ofService: "web"), at: .zero).description
            }
            #expect(given == [16, 17, 19, 20, 21, 22, 23].map { "10.9.0.\($0)" })
        }
    }

    /// `docker network rm ingress`, then `docker network create --ingress` with another subnet.
    @Test func theIngressNetworkIsReplaced() async throws {
        try await TestAPI.run { api in
            let port = #","EndpointSpec":{"Ports":[{"TargetPort":80,"PublishedPort":8080}]}"#
            let id = try await api.create("web", more: port)
            let held = try await api.call(.delete, "/networks/ingress")
            #expect(held.status == 409 && held.text.contains("in use by service web"), "\(held.text)")
            #expect(try await api.call(.delete, "/services/\(id)").status == 200)
            #expect(try await api.call(.delete, "/networks/ingress").status == 204)
            let refused = try await api.call(.post, "/services/create", TestAPI.service("web", more: port))
            #expect(refused.status == 400 && refused.text.contains("no ingress network is present"))
            #expect(
                try await create(
                    api, #"{"Name":"mesh","Ingress":true,"Options":{"com.docker.network.driver.mtu":"1200"}}"#
                ).status == 201)
            let mesh = try await api.get("/networks/mesh").decode(Network.self)
            #expect(mesh.ingress && mesh.subnet?.length == 16)
            _ = try await api.create("web", more: port)
        }
    }

    @Test func pruningRemovesWhatNothingUses() async throws {
        try await TestAPI.run { api in
            for (name, labels) in [("used", ""), ("free", ""), ("kept", #""keep":"1""#)] {
                #expect(try await create(api, #"{"Name":"\#(name)","Labels":{\#(labels)}}"#).status == 201)
            }
            _ = try await api.create("web", more: #","Networks":[{"Target":"used"}]"#)
            let answer = try await api.call(
                .post, "/networks/prune", query: [("filters", #"{"label!":{"keep=1":true}}"#)])
            #expect(answer.text == #"{"NetworksDeleted":["free"]}"#)
            #expect(try await api.list("/networks", filters: "", "Name").sorted() == ["ingress", "kept", "used"])
            #expect(
                try await api.call(.post, "/networks/prune", query: [("filters", #"{"name":["x"]}"#)]).status == 400)
        }
    }

    static let filters: [(String, [String])] = [
        ("", ["app", "ingressnet"]), (#"{"name":["pp"]}"#, ["app"]), (#"{"name":["^app$"]}"#, ["app"]),
        (#"{"name":["^pp"]}"#, []), (#"{"name":["^(app|ingress)$"]}"#, ["app", "ingressnet"]),
        (#"{"dangling":["1"]}"#, ["app", "ingressnet"]), (#"{"driver":{"bridge":true}}"#, []),
        (#"{"scope":["swarm"]}"#, ["app", "ingressnet"]), (#"{"type":["custom"]}"#, ["app"]),
        (#"{"type":["builtin"]}"#, ["ingressnet"]), (#"{"dangling":["true"]}"#, ["app", "ingressnet"]),
        (#"{"dangling":["false"]}"#, []), (#"{"id":["ing"]}"#, ["ingressnet"]),
    ]

    @Test(arguments: filters) func filtersInBothForms(filter: String, wanted: [String]) async throws {
        try await TestAPI.run { api in
            try await api.cluster.addNetwork("app", subnet: "10.1.0.0/24", vni: 5000)
            #expect(try await api.list("/networks", filters: filter, "Id") == wanted)
        }
    }
}
