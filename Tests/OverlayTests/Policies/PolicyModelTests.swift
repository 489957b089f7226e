import Model
import NetworkPolicy
import Platform
import TestSupport
import Testing

@testable import Overlay

/// Random labels go through the parser and the compilers. The resulting tables must judge as a model that reads the labels directly.
@Suite struct PolicyModelTests {
    private typealias Outcome = FilterMachine.Outcome

    /// Service N is in stack N % 2, has the role N % 3, and runs on the node that `nodes` gives it.
    private struct Model {
        static let count = 20
        static let ports: [String: Set<String>] = [
            ":80": ["80/6"], ":80-81": ["80/6", "81/6"], ":81-300": ["81/6", "300/6"], ":80/udp": ["80/17"],
        ]
        /// The rules that cover each outside address.
        static let outside: [(bytes: [UInt8], words: [String])] = [
            ([192, 0, 2, 7], ["192.0.2.7", "192.0.2.0/25", "0.0.0.0/0"]),
            ([192, 0, 2, 9], ["192.0.2.0/25", "0.0.0.0/0"]), ([192, 0, 2, 200], ["0.0.0.0/0"]),
        ]

        var rules: [[String: [(peer: String, port: String)]]] = []
        var isRecording: [Bool] = []
        var nodes: [String] = []
        /// The denial of the cluster, followed by the denial of stack 0.
        let denials: [PolicySettings.Denial]

        init(_ random: inout Seeded) {
            denials = (0..<2).map { _ in random.pick(PolicySettings.Denial.allCases + [.nothing, .nothing, .nothing]) }
            for _ in 0..<Self.count {
                var own: [String: [(peer: String, port: String)]] = [:]
                for direction in random.pick([["from"], ["to"], ["from", "to"]]) {
                    own[direction] = (0..<random.pick([0, 2, 6])).map { _ in
                        let peers =
                            Self.words(of: random.pick(Array(0..<Self.count))) + ["stack", "any"]
                            + Self.outside[0].words
                        return (random.pick(peers), random.pick(Self.ports.keys.sorted() + [""]))
                    }
                }
                rules.append(own)
                isRecording.append(random.pick([true, false, false, false]))
                nodes.append(random.pick(["a", "a", "b"]))
            }
        }

        static func words(of service: Int) -> [String] {
            ["s\(service + 10)", "stack=k\(service % 2)", "label.role=\(service % 3)"]
        }

        func outcome(_ service: Int, _ direction: String, _ words: [String], _ port: String) -> Outcome {
            let denying: [PolicySettings.Denial] = [.all, direction == "from" ? .incoming : .outgoing]
            let denials = service % 2 == 0 ? denials : [denials[0]]
            let own = rules[service][direction]
            for rule in own ?? []
            where (words + ["any"]).contains(rule.peer) && Self.ports[rule.port]?.contains(port) != false {
                if rule != ("any", "") || !denying.contains(denials[0]) { return .allowed }
            }
            if denials.contains(where: denying.contains) || own != nil && !isRecording[service] { return .denied }
            return own != nil || denials.contains(.record) ? .recorded : .allowed
        }

        var policies: NetworkPolicies {
            var settings = PolicySettings()
            settings.denial = denials[0]
            let sources = (0..<Self.count).map { index in
                var labels = [
                    StackLabel.name: "k\(index % 2)", "role": "\(index % 3)",
                    Label.allowMode.name: isRecording[index] ? "record" : "enforce",
                ]
                for (direction, own) in rules[index] {
                    labels["martlet.allow.\(direction)"] =
                        own.isEmpty ? "none" : own.map { $0.peer + $0.port }.joined(separator: ",")
                }
                if index == 0 { labels[Label.denyStack.name] = denials[1].rawValue }
                let spec = ServiceSpec(
                    name: "s\(index + 10)", labels: labels,
                    taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "i")))
                return PolicySource(Service(id: "s\(index + 10)", createdAt: .zero, spec: spec))
            }
            return NetworkPolicies(sources, settings)
        }
    }

    /// 10,000 policies, with 20,000 connections between tasks and 20,000 with the outside.
    @Test func tablesJudgeRandomConnectionsAsTheModelDoes() async throws {
        var outcomes: [Outcome: Int] = [:]
        for seed in UInt64(0)..<500 {
            var random = Seeded(seed)
            let model = Model(&random)
            for outcome in try compareSegments(model, &random, seed) + compareHost(model, &random, seed) {
                outcomes[outcome, default: 0] += 1
            }
            await Task.yield()
        }
        #expect(outcomes.count == 3 && outcomes.values.allSatisfy { $0 > 2_000 }, "\(outcomes)")
    }

    private func compareSegments(_ model: Model, _ random: inout Seeded, _ seed: UInt64) throws -> [Outcome] {
        let policies = model.policies
        let endpoints = policies.services.enumerated().map { index, service in
            Endpoint(
                taskID: service.id, taskName: "", serviceID: service.id, serviceName: service.name,
                nodeID: model.nodes[index], tunnelAddress: .any,
                address: IPv4Address(10, 0, 0, UInt8(index * 7 % 20 + 2)), isReady: true)
        }
        var network = OverlayNetwork(
            id: "n", name: "n", vni: 1, subnet: try #require(IPv4Prefix("10.0.0.0/24")), gateway: .any,
            endpoints: endpoints)
        if seed % 4 == 0 { network.ipv6Subnet = IPv6Prefix("fd00::/64") }
        let tables = try #require(SegmentPolicy(network, policies, nodeID: "a", tenants: [:])).tables
        let machine = FilterMachine(tables[network.subnets == nil ? 0 : 1])
        let addresses = endpoints.map { network.subnets?.address(like: $0.address).bytes ?? $0.address.bytes }
        return (0..<40).map { _ in
            let ends = [
                random.pick(model.nodes.indices.filter { model.nodes[$0] == "a" }), random.pick(Array(0..<Model.count)),
            ].shuffled(using: &random)
            let packet = random.packet(from: addresses[ends[0]], to: addresses[ends[1]])
            let (port, stack) = ("\(packet.port)/\(packet.transport)", ends[0] % 2 == ends[1] % 2 ? ["stack"] : [])
            let both = [
                model.outcome(ends[0], "to", Model.words(of: ends[1]) + stack, port),
                model.outcome(ends[1], "from", Model.words(of: ends[0]) + stack, port),
            ]
            let wanted: Outcome =
                both.contains(.denied)
                ? .denied : both.contains(.recorded) && model.nodes[ends[0]] == "a" ? .recorded : .allowed
            #expect(machine.outcome(of: packet) == wanted, "seed \(seed), \(packet)")
            return wanted
        }
    }

    private func compareHost(_ model: Model, _ random: inout Seeded, _ seed: UInt64) throws -> [Outcome] {
        let (services, router) = (model.policies.services, IPv4Address(172, 16, 0, 99))
        var host = HostPolicy(
            tableName: "t", hasIPv6: false, gateway: try #require(IPv4Prefix("172.16.0.1/16")),
            nodeAddress: IPv4Address(198, 51, 100, 1),
            dataPathPort: 4789, blocked: [AddressRange(bytes: Model.outside[1].bytes)], router: router)
        for (index, service) in services.enumerated() {
            host.services[IPv4Address(172, 16, 1, UInt8(index))] = service
            host.ports.append(
                .init(
                    PublishedPort(serviceID: service.id, transport: .tcp, port: UInt16(8000 + index), targetPort: 81),
                    of: service))
        }
        let machine = FilterMachine(host.tables[0])
        return (0..<40).map { round in
            let (service, outside) = (random.pick(Array(0..<Model.count)), random.pick(Model.outside))
            let task: [UInt8] = [172, 16, 1, UInt8(service)]
            var packet = random.packet(from: task, to: outside.bytes)
            packet.isContainer = (true, false)
            var wanted = model.outcome(service, "to", outside.words, "\(packet.port)/\(packet.transport)")
            if outside.bytes == Model.outside[1].bytes, !packet.isReply { wanted = .denied }
            if round % 2 == 0 {
                let published = UInt16(8000 + service)
                packet = .init(
                    client: outside.bytes, server: host.nodeAddress.bytes, transport: 6, port: published,
                    translated: random.pick([(task, UInt16(81)), (router.bytes, published)]), isReply: packet.isReply,
                    isContainer: (false, true))
                wanted = model.outcome(service, "from", outside.words, "81/6")
            }
            #expect(machine.outcome(of: packet) == wanted, "seed \(seed), \(packet)")
            return wanted
        }
    }
}

extension Seeded {
    fileprivate mutating func pick<Value>(_ values: [Value]) -> Value {
        values[Int.random(in: values.indices, using: &self)]
    }

    fileprivate mutating func packet(from client: [UInt8], to server: [UInt8]) -> FilterMachine.Packet {
        .init(
            client: client, server: server, transport: pick([6, 6, 6, 17, 1]), port: pick([79, 80, 81, 300, 301]),
            isReply: pick([true, false]))
    }
}
