import Model
import NetworkPolicy
import Platform
import Testing

@Suite struct NetworkPoliciesTests {
    private static let from = "martlet.allow.from"

    /// The part of the name before `_` is its stack.
    private func service(_ name: String, team: String? = nil, _ labels: [String: String] = [:]) -> Service {
        var labels = labels
        if name.contains("_") { labels[StackLabel.name] = String(name.cut(byte: "_").before) }
        labels["team"] = team ?? labels["team"]
        let spec = ServiceSpec(
            name: name, labels: labels, taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "i")))
        var service = Service(id: name, createdAt: .zero, spec: spec)
        service.team = team.map { Team(labels: ["team": $0]) }
        return service
    }

    private func policies(_ services: [Service], denial: PolicySettings.Denial = .nothing) -> NetworkPolicies {
        var settings = PolicySettings()
        settings.denial = denial
        return NetworkPolicies(services.sorted { $0.id < $1.id }.map(PolicySource.init), settings)
    }

    /// The others that may connect to the first service.
    private func clients(_ services: Service..., denial: PolicySettings.Denial = .nothing) -> [String] {
        let all = policies(services, denial: denial)
        return services.dropFirst().map(\.id).filter {
            Permission(from: .service(all[$0]), to: .service(all[services[0].id])).allowed != []
        }
    }

    @Test func nameMeansTheServiceOfTheSameStackFirst() {
        let db = service("shop_db", [Self.from: "web"])
        #expect(clients(db, service("shop_web"), service("web"), service("wiki_web")) == ["shop_web"])
        #expect(clients(db, service("web"), service("wiki_web")) == ["web"])
    }

    @Test(arguments: ["label.role=web", "stack", "web,shop_api"])
    func anotherTeamCannotClaimLabelsStacksOrNames(rule: String) {
        let db = service("shop_db", team: "red", [Self.from: rule])
        let role = ["role": "web"]
        #expect(
            clients(db, service("shop_web", team: "blue", role), service("shop_api", team: "red", role)) == ["shop_api"]
        )
    }

    @Test func ownerNamesOnlyServicesWhoseTokenIsLimitedToTheLabel() {
        var forger = service("x_y", ["team": "blue"])
        forger.team = Team(labels: [StackLabel.name: "x"])
        #expect(
            clients(service("db", team: "red", [Self.from: "owner.team=blue"]), service("api", team: "blue"), forger)
                == ["api"])
    }

    @Test func denialOfAStackAppliesOnlyToItsOwnTeam() {
        let (db, denial) = (service("shop_db", team: "red"), [Label.denyStack.name: "incoming"])
        #expect(clients(db, service("shop_web", team: "red", denial)) == [])
        #expect(clients(db, service("shop_web", team: "blue", denial)) == ["shop_web"])
    }

    @Test func serviceCannotLoosenTheDenialOfTheCluster() {
        for labels in [[Self.from: "any"], [Label.allowMode.name: "record"], [Label.denyStack.name: "record"]] {
            #expect(clients(service("s_db", labels), service("web")) == ["web"])
            #expect(clients(service("s_db", labels), service("web"), denial: .incoming) == [])
        }
    }

    @Test func sidecarsAndOneTimeCommandsCountAsTheirService() {
        let (sidecar, command) = (
            service("s_side", [Label.group.name: "web"]),
            service("s_run", [Label.commandService.name: "s_web"])
        )
        #expect(
            clients(service("s_db", [Self.from: "side"]), service("s_web"), sidecar, command) == ["s_web", "s_run"])
    }

    @Test func changesCarryOnlyTheChangedServices() throws {
        let others = (0..<100).map { service("other\($0)") }
        let steps = [
            nil, policies(others + [service("a")]), policies(others + [service("b", [Self.from: "none"])]), nil,
        ]
        .map { NetworkState(policies: $0) }
        for (old, new) in zip(steps, steps.dropFirst()) {
            let bytes = try JSON.encode(try #require(new.changes(since: old)))
            #expect(old.applying(try JSON.decode(NetworkStateChanges.self, from: bytes)) == new)
            #expect(old.policies == nil || bytes.count < 400)
        }
    }

    @Test func suggestionAllowsRecordedConnectionsAndJoinsManyVisitors() throws {
        let all = policies([
            service("s_db", [Self.from: "backup", Label.allowMode.name: "record"]), service("s_web"), service("s_bad"),
        ])
        func seen(_ client: PolicyPeer, _ port: String, isDenied: Bool = false) -> UnlistedConnection {
            UnlistedConnection(
                from: client, to: .service("s_db"), port: PolicyPorts(port), isDenied: isDenied, count: 1, at: .zero)
        }
        var ledger = ConnectionLedger()
        ledger.add([
            seen(.service("s_web"), "5432"), seen(.service("s_web"), ""), seen(.service("s_bad"), "22", isDenied: true),
        ])
        ledger.add((1...200).map { seen(.addresses(AddressRange(bytes: [192, 0, 2, $0])), "80") })
        #expect(
            ledger.connections.count == ConnectionLedger.addressLimit + 4
                && ledger.connections.map(\.count).reduce(0, +) == 203)
        #expect(
            all.suggestedLabels(for: all["s_db"], from: ledger.connections) == [
                Self.from: "backup, 0.0.0.0/0:80, web:5432"
            ])
    }
}
