import DockerAPI
import Model
import Platform
import Testing

@testable import Agent
@testable import DNS

/// Names that depend on which task asks.
struct NameScopeTests {
    private func service(_ stack: String, _ key: String, _ address: String?) -> VirtualService {
        VirtualService(
            id: "id-\(stack)_\(key)", name: "\(stack)_\(key)", aliases: [key],
            address: address.flatMap { IPv4Address($0) }, stack: stack)
    }

    private func endpoint(_ task: String, of service: String, _ address: String, ready: Bool = true) throws -> Endpoint
    {
        try NameTableTests.endpoint(task, of: service, address, ready: ready)
    }

    /// What a name is for a task of the service `web` in a stack, which is on all of the networks.
    private func resolve(
        _ name: String, task id: String = "t1", stack: String? = "shop", check: String? = nil,
        labels: [String: String]? = nil,
        on networks: [OverlayNetwork]
    ) throws -> [String]? {
        var container = ContainerSpec(image: "web")
        container.labels = stack.map { [VirtualService.stackLabel: $0] }
        container.healthcheck = check.map { HealthCheck(test: ["CMD-SHELL", $0]) }
        var task = ClusterTask(
            id: id, createdAt: Timestamp(seconds: 0), spec: TaskSpec(containerSpec: container),
            serviceID: "id-shop_web", serviceName: "shop_web", slot: 1)
        task.labels = labels
        task.networksAttachments = networks.map {
            NetworkAttachment(network: .init(id: $0.id, name: $0.name), addresses: [], aliases: ["web"])
        }
        let table = NameTable(NameState(NetworkState(networks: networks), nodeID: "n1"))
        return try NameTableTests.addresses(name, in: table.view(of: NameScope.searchOrder(of: task)))
    }

    @Test(arguments: [(1, true, "10.0.1.11"), (2, true, "10.0.1.2"), (1, false, "10.0.1.2")])
    func onlyTaskOfAReleaseGetsItsOwnAddress(replicas: Int, isOfRelease: Bool, address: String) throws {
        let network = try NameTableTests.network(
            "s", "inner", subnet: "10.0.1.0/24",
            endpoints: (1...replicas).map { try endpoint("t\($0)", of: "shop_web", "10.0.1.1\($0)") },
            services: [service("shop", "web", "10.0.1.2")])
        let labels = isOfRelease ? [Label.replicas.name: "1"] : nil
        #expect(try resolve("web", labels: labels, on: [network]) == [address])
        #expect(try resolve("web", task: "other", labels: labels, on: [network]) == ["10.0.1.2"])
    }

    @Test func tasksWithRolesKeepTheirNamesAndFollowersHaveTheirOwn() throws {
        let roles: [Endpoint.Role] = [.leader, .follower, .candidate]
        let endpoints = try roles.enumerated().map { number, role in
            var endpoint = try self.endpoint("r\(number)", of: "shop_db", "10.0.1.1\(number)", ready: role == .leader)
            endpoint.role = role
            return endpoint
        }
        let network = try NameTableTests.network(
            "s", "inner", subnet: "10.0.1.0/24", endpoints: endpoints, services: [service("shop", "db", "10.0.1.2")])
        #expect(try resolve("followers.db", on: [network]) == ["10.0.1.11"])
        #expect(try resolve("tasks.db", on: [network])?.sorted() == ["10.0.1.10", "10.0.1.11"])
        #expect(try resolve(endpoints[2].taskName, on: [network]) == ["10.0.1.12"])
    }

    @Test func theOwnStackWinsOverAnotherStackOnAnEarlierNetwork() throws {
        let networks = [
            try NameTableTests.network(
                "p", "proxy", subnet: "10.0.1.0/24", services: [service("wiki", "db", "10.0.1.2")]),
            try NameTableTests.network(
                "s", "inner", subnet: "10.0.2.0/24", services: [service("shop", "db", "10.0.2.2")]),
        ]
        #expect(try resolve("db", on: networks) == ["10.0.2.2"])
        #expect(try resolve("db", stack: "wiki", on: networks) == ["10.0.1.2"])
        #expect(try resolve("db.proxy", on: networks) == ["10.0.1.2"])
        #expect(try resolve("wiki_db", on: networks) == ["10.0.1.2"])
    }

    @Test func twoStacksOnOneNetworkEachReachTheirOwnService() throws {
        let network = try NameTableTests.network(
            "p", "proxy", subnet: "10.0.1.0/24",
            endpoints: [endpoint("t2", of: "shop_db", "10.0.1.12"), endpoint("t3", of: "wiki_db", "10.0.1.13")],
            services: [
                service("shop", "db", "10.0.1.2"), service("wiki", "db", "10.0.1.3"),
                service("wiki", "mail", "10.0.1.4"),
            ])
        #expect(try resolve("DB", on: [network]) == ["10.0.1.2"])
        #expect(try resolve("db.proxy", on: [network]) == ["10.0.1.2"])
        #expect(try resolve("tasks.db", on: [network]) == ["10.0.1.12"])
        #expect(try resolve("tasks.db", stack: "wiki", on: [network]) == ["10.0.1.13"])
        #expect(try resolve("mail", on: [network]) == ["10.0.1.4"])
        #expect(try resolve("db", stack: nil, on: [network]) == ["10.0.1.2", "10.0.1.3"])
    }

    @Test func aServiceWithoutReadyTasksIsNotReplacedByThatOfAnotherStack() throws {
        let network = try NameTableTests.network(
            "p", "proxy", subnet: "10.0.1.0/24", endpoints: [endpoint("t3", of: "wiki_db", "10.0.1.13")],
            services: [service("shop", "db", nil), service("wiki", "db", nil)])
        #expect(try resolve("db", on: [network]) == [])
    }

    @Test func aHostnameInTheOwnStackWinsToo() throws {
        let network = try NameTableTests.network(
            "p", "proxy", subnet: "10.0.1.0/24",
            endpoints: [NameTableTests.endpoint("t2", of: "shop_postgres", "10.0.1.12", aliases: ["db"])],
            services: [service("shop", "postgres", "10.0.1.2"), service("wiki", "db", "10.0.1.3")])
        #expect(try resolve("db", on: [network]) == ["10.0.1.12"])
    }

    private func web(firstIsReady: Bool, secondIsReady: Bool) throws -> [OverlayNetwork] {
        let endpoints = [
            try endpoint("t1", of: "shop_web", "10.0.1.11", ready: firstIsReady),
            try endpoint("t2", of: "shop_web", "10.0.1.12", ready: secondIsReady),
        ]
        return [
            try NameTableTests.network(
                "s", "inner", subnet: "10.0.1.0/24", endpoints: endpoints,
                services: [service("shop", "web", "10.0.1.2")])
        ]
    }

    @Test(arguments: ["web", "shop_web", "web.inner"])
    func whileNoTaskIsReadyEachFindsItselfByTheServiceName(name: String) throws {
        let networks = try web(firstIsReady: false, secondIsReady: false)
        #expect(try resolve(name, on: networks) == ["10.0.1.11"])
        #expect(try resolve(name, task: "t2", on: networks) == ["10.0.1.12"])
        #expect(try resolve(name, task: "client", on: networks) == ["10.0.1.2"])
        #expect(try resolve("tasks.\(name)", on: networks) == [])
    }

    @Test func aReadyReplicaDoesNotAnswerTheHealthCheckOfANewTask() throws {
        let check = "wget -qO- http://web/health"
        let starting = try web(firstIsReady: false, secondIsReady: true)
        #expect(try resolve("web", check: check, on: starting) == ["10.0.1.11"])
        #expect(try resolve("web", check: "web members", on: starting) == ["10.0.1.2"], "it may look for its peers")
        #expect(try resolve("web", check: check, on: web(firstIsReady: true, secondIsReady: true)) == ["10.0.1.2"])
    }

    @Test(arguments: [
        ("curl -f 'http://Web:80/a?b=c' || exit 1", ["web"]), ("wget -q web/health", ["web"]),
        ("psql postgres://u:p@db/shop", ["db"]), ("redis-cli -h cache ping", ["cache"]),
        ("mysqladmin --host=db ping", ["db"]), ("probe -addr=api:9000", ["api"]), ("pg_isready -U postgres", []),
        ("/cockroach/cockroach node status", []), ("", []), (":// @ : /", []),
    ])
    func hostsAreFoundInACommand(command: String, hosts: [String]) {
        #expect(NameScope.hosts(in: ["CMD-SHELL", command]) == Set(hosts))
    }
}
