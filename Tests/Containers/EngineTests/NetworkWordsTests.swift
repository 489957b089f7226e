import DockerAPI
import Platform
import Testing

@testable import Engine

/// What users call networks by, and lists of them.
struct NetworkWordsTests {
    private let networks = ["abc1": "db", "abc2": "shop", "db77": "abc", "f000": "abc1"].map {
        NetworkWords(id: $0.key, name: $0.value, ignoresCase: false)
    }
    private func find(_ word: String) throws(EngineError) -> NetworkWords {
        try NetworkWords.find(word, among: networks) { $0 }
    }

    @Test(arguments: [
        // An ID goes before a name, and a name before the beginning of an ID.
        ("abc1", "db"), ("db", "db"), ("abc", "abc"), ("abc2", "shop"), ("shop", "shop"), ("d", "abc"), ("f0", "abc1"),
    ])
    func wordMeansOneNetwork(word: String, name: String) throws {
        #expect(try find(word).contain(name))
    }

    @Test(arguments: [
        ("ab", "network ab is ambiguous (2 matches found based on ID prefix)"), ("", "network  not found"),
        ("sho", "network sho not found"), ("abc11", "network abc11 not found"),
    ])
    func otherWordsAreRefused(word: String, message: String) {
        let error = #expect(throws: EngineError.self) { try find(word) }
        #expect(error?.message == message)
    }

    @Test func containersRememberTheNamesOfTheirNetworks() {
        var options = ContainerNetworkOptions()
        for word in ["shop", "abc1", "db7"] { options.endpoints[word] = EndpointOptions(aliases: [word]) }
        let named = options.named(by: networks.filter { $0.name != "abc1" })
        #expect(named.endpoints.mapValues(\.aliases) == ["shop": ["shop"], "db": ["abc1"], "abc": ["db7"]])
        #expect(options.named(by: []) == options)
    }

    @Test(arguments: [
        (#"{}"#, ["app", "bridge", "ingress", "near"]), (#"{"scope":["swarm"]}"#, ["app", "ingress"]),
        (#"{"driver":["bridge"]}"#, ["bridge", "near"]), (#"{"type":["custom"]}"#, ["app", "near"]),
        (#"{"label":["tier=data"]}"#, ["app"]), (#"{"dangling":["true"]}"#, ["app", "near"]),
        (#"{"name":["app"]}"#, ["app"]), (#"{"id":["c1"]}"#, ["app"]), (#"{"scope":["global"]}"#, []),
    ])
    func listsHaveNetworksOfTheNodeAndOfTheCluster(filters: String, names: [String]) throws {
        let subnet = try #require(IPv4Prefix("10.0.1.0/24"))
        let shared = [("c1", "app", ["tier": "data"], false), ("c2", "ingress", [:], true)].map {
            id, name, labels, isIngress in
            EngineNetwork(
                clusterNetwork: id, name: name, createdAt: .zero, subnet: subnet, gateway: IPv4Address(10, 0, 1, 1),
                isInternal: false, isAttachable: true, isIngress: isIngress, options: [:], labels: labels)
        }
        let own = ["bridge", "near"].map {
            EngineNetwork(LocalNetwork(id: $0, name: $0, createdAt: .zero, driver: .bridge), members: [:])
        }
        let found = try EngineNetwork.matching(try #require(QueryFilters(filters)), shared + own)
        #expect(found.map(\.name).sorted() == names)
    }
}
