import APIClient
import HTTP
import TestSupport
import Testing

@testable import Importers

struct ConsulPlanTests {
    private static let instances = """
        [{"Node": {"Node": "old", "Address": "192.0.2.50", "Meta": {"rack": "a", "consul-version": "1"}},
          "Service": {"ID": "db", "Service": "db", "Port": 5432, "CreateIndex": 4},
          "Checks": [{"CheckID": "db", "ServiceID": "db", "Status": "critical"}]},
         {"Node": {"Node": "host1"}, "Service": {"ID": "billing", "Service": "billing"},
          "Checks": [{"CheckID": "serfHealth", "Status": "passing"}]},
         {"Node": {"Node": "host1"}, "Service": {"ID": "consul", "Service": "consul"}},
         {"Node": {"Node": "host1"}, "Service": {"ID": "host1:web:80", "Service": "web"}},
         {"Node": {"Node": "host1"}, "Service": {"ID": "proxy", "Service": "proxy", "Kind": "connect-proxy"}}]
        """

    @Test(arguments: [false, true]) func differingKeyIsReplacedOnlyOnRequest(overwrites: Bool) {
        let key = { (name: String, value: String) in ConsulContent.Key(key: name, flags: 0, value: value) }
        let lock = ConsulContent.Key(key: "lock", flags: 0, session: "s")
        let consul = ConsulContent(keys: [key("same", "YQ=="), key("other", "YQ=="), key("\u{e9}", ""), lock])
        let cluster = ConsulContent(keys: [key("same", "YQ=="), key("other", "Yg=="), key("e\u{301}", "")])
        let plan = ConsulPlan(from: consul, to: cluster, nodes: [], overwrites: overwrites)
        #expect(plan.keys.map(\.key) == (overwrites ? ["other", "\u{e9}"] : ["\u{e9}"]))
        #expect(plan.unchanged == 1)
    }

    @Test func onlyServicesRegisteredByHandAreTakenWithTheirHealth() throws {
        let consul = ConsulContent(instances: try json(Self.instances).items(""))
        let plan = ConsulPlan(from: consul, to: ConsulContent(), nodes: ["host1"], overwrites: false)
        #expect(plan.registrations.map { $0.string("Node") } == ["old", "host1-consul"])
        #expect(plan.registrations.map { $0.items("Checks").map { $0.string("Status") } } == [["critical"], []])
        #expect(plan.registrations[0].labels("NodeMeta") == ["rack": "a"])
        #expect(plan.registrations[0].at("Service.CreateIndex") == nil)
        #expect(plan.notes.count == 3)
    }

    @Test func damagedCatalogThatTheClusterHasIsNotWrittenAgain() async throws {
        let spice = ["null", "[]", "{}", ":", "-1"].map { Array($0.utf8) }
        try await Mutator([Array(Self.instances.utf8)], spice: spice, seed: 34).feed(atLeast: 1_000) { bytes, _ in
            guard let entries = try? HTTPJSON.decode([JSONValue].self, from: bytes) else { return false }
            let content = ConsulContent(instances: entries)
            #expect(ConsulPlan(from: content, to: content, nodes: [], overwrites: false).registrations.isEmpty)
            return !entries.isEmpty
        }
    }
}
