import Model
import Platform
import Store
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning

@Suite struct RolePlanTests {
    /// - Parameter certificate: what the node has said that it is; nil for what it is taken for.
    private static func node(
        _ id: String, wished: NodeRole, is role: NodeRole? = nil, _ incarnation: UInt32? = nil,
        certificate: (NodeRole, UInt32)? = nil
    ) -> Node {
        var node = TestCluster.node(id)
        node.spec.role = wished
        node.role = role
        node.incarnation = incarnation
        node.clusterAddress = "\(id):2377"
        let noted = certificate ?? (role ?? wished, incarnation ?? 0)
        node.certificate = NodeCertificate(issuer: "r", trusted: ["r"], role: noted.0, incarnation: noted.1)
        return node
    }

    private static func member(
        _ id: String?, _ incarnation: UInt32 = 0, place: UInt64 = 0, leads: Bool = false, up: Bool = true,
        votes: Bool = true
    ) -> GroupMember {
        GroupMember(
            place: place, nodeID: id, incarnation: incarnation, address: "\(id ?? "nobody"):2377", isVoter: votes,
            isReachable: up, isLeader: leads)
    }

    private static func steps(_ nodes: [Node], _ group: [GroupMember]) -> [RolePlan.Step] {
        RolePlan(nodes, group).steps
    }

    @Test func nothingIsDoneWhenAllRolesAreRight() {
        let nodes = [
            Self.node("m1", wished: .manager), Self.node("m2", wished: .manager, is: .manager, 2),
            Self.node("w1", wished: .worker), Self.node("w2", wished: .worker, is: .worker, 1),
        ]
        #expect(Self.steps(nodes, [Self.member("m1", leads: true), Self.member("m2", 2)]).isEmpty)
    }

    /// What was noted before nodes could change says nothing of roles.
    @Test func nodesOfAnEarlierVersionAreLeftAlone() {
        var old = Self.node("m1", wished: .manager)
        old.certificate = NodeCertificate(issuer: "r", trusted: ["r"])
        var older = Self.node("w1", wished: .worker)
        older.certificate = nil
        #expect(Self.steps([old, older], [Self.member("m1", leads: true)]).isEmpty)
        old.role = .manager
        #expect(Self.steps([old], [Self.member("m1", leads: true)]) == [.ask(nodeID: "m1")])
    }

    @Test func promotionIsACertificateThenAPlace() {
        let group = [Self.member("m1", leads: true)]
        let first = Self.node("m1", wished: .manager)
        let told = Self.node("w1", wished: .manager, is: .manager, 1, certificate: (.worker, 0))
        #expect(Self.steps([first, told], group) == [.ask(nodeID: "w1")])
        let ready = Self.node("w1", wished: .manager, is: .manager, 1)
        let admit = RolePlan.Step.admit(nodeID: "w1", incarnation: 1, address: "w1:2377")
        #expect(Self.steps([first, ready], group) == [admit])
        #expect(Self.steps([first, ready], group + [Self.member("w1", 1, votes: false)]) == [admit])
        #expect(Self.steps([first, ready], group + [Self.member("w1", 1)]).isEmpty)
    }

    @Test func demotionIsLeavingThenCountingAsAWorkerThenACertificate() {
        let group = [Self.member("m1", leads: true), Self.member("m2", place: 7)]
        let first = Self.node("m1", wished: .manager)
        let leaving = Self.node("m2", wished: .worker, is: .manager)
        #expect(Self.steps([first, leaving], group) == [.expel(place: 7, nodeID: "m2")])
        #expect(Self.steps([first, leaving], [group[0]]) == [.retire(nodeID: "m2")])
        let retired = Self.node("m2", wished: .worker, is: .worker, certificate: (.manager, 0))
        #expect(Self.steps([first, retired], [group[0]]) == [.ask(nodeID: "m2")])
        // One that was made a worker before it ever became a manager.
        let never = Self.node("w1", wished: .worker, is: .manager, 1, certificate: (.worker, 0))
        #expect(Self.steps([first, never], [group[0]]) == [.retire(nodeID: "w1")])
    }

    @Test(arguments: [true, false]) func outdatedManagerIsRenewedOnlyWithAMajorityOfTheOthers(isOtherUp: Bool) {
        var outdated = Self.member("m3", place: 3, up: false)
        outdated.isOutdated = true
        let steps = Self.steps(
            ["m1", "m2", "m3"].map { Self.node($0, wished: .manager) },
            [Self.member("m1", place: 1, leads: true), Self.member("m2", place: 2, up: isOtherUp), outdated])
        #expect(steps.contains(.renew(place: 3, nodeID: "m3", incarnation: 0)) == isOtherUp)
    }

    @Test func onlyRelayBetweenTheOtherManagersIsNotDemoted() throws {
        func manager(_ id: String, links: [String]) -> Node {
            var node = Self.node(id, wished: .manager)
            node.description.siteEnd = SiteEnd(tunnel: TunnelEnd(publicKey: id, port: 4787), network: id)
            node.description.siteEnd?.links = Dictionary(uniqueKeysWithValues: links.map { ($0, "192.0.2.1:4787") })
            return node
        }
        let (cloud, home) = (manager("cloud", links: ["home", "office"]), manager("home", links: ["cloud"]))
        let office = manager("office", links: ["cloud"])
        #expect(throws: (any Error).self) { try NodeRoleChange.check(demotionOf: cloud, asRelayOf: [home, office]) }
        try NodeRoleChange.check(demotionOf: home, asRelayOf: [cloud, office])
        try NodeRoleChange.check(demotionOf: cloud, asRelayOf: [home, manager("office", links: ["cloud", "home"])])
    }

    @Test func theLeaderHandsOverToOneThatStays() {
        let nodes = [
            Self.node("m1", wished: .worker, is: .manager), Self.node("m2", wished: .worker, is: .manager),
            Self.node("m3", wished: .manager), Self.node("m4", wished: .manager),
        ]
        let group = [
            Self.member("m1", leads: true), Self.member("m2", place: 2), Self.member("m3", up: false),
            Self.member("m4"),
        ]
        #expect(Self.steps(nodes, group).contains(.handOver(to: "m4")))
        let alone = [Self.member("m1", leads: true), Self.member("m3", up: false)]
        #expect(
            Self.steps([nodes[0], nodes[2]], alone)
                == [.wait(nodeID: "m1", reason: "there is no other manager that could be the leader")])
    }

    @Test func demotionWaitsWhileItWouldLoseTheQuorum() {
        let nodes = [
            Self.node("m1", wished: .manager), Self.node("m2", wished: .worker, is: .manager),
            Self.node("m3", wished: .manager),
        ]
        let group = [
            Self.member("m1", leads: true), Self.member("m2", place: 1), Self.member("m3", place: 2, up: false),
        ]
        guard case .wait("m2", let reason)? = Self.steps(nodes, group).first else {
            Issue.record("\(Self.steps(nodes, group))")
            return
        }
        #expect(reason.contains("1 of the 2"))
    }

    /// A node that was removed in the middle of it, and one that came back before its former place was given up.
    @Test func placesWithoutANodeAreGivenUp() {
        let nodes = [Self.node("m1", wished: .manager), Self.node("m2", wished: .manager, is: .manager, 2)]
        let group = [
            Self.member("m1", leads: true), Self.member(nil, place: 5), Self.member("m2", 1, place: 6),
            Self.member("m2", 2),
        ]
        #expect(Self.steps(nodes, group) == [.expel(place: 5, nodeID: nil), .expel(place: 6, nodeID: "m2")])
        // A leader whose node is gone must not expel itself.
        #expect(Self.steps([nodes[1]], [group[0], group[3]]).isEmpty)
    }

    /// A DHCP server gave it another address, or its machine was restored elsewhere.
    @Test func aManagerThatMovedIsFollowed() {
        var moved = Self.node("m2", wished: .manager)
        moved.clusterAddress = "192.0.2.9:2377"
        moved.status.state = .ready
        let group = [Self.member("m1", leads: true), Self.member("m2")]
        let nodes = [Self.node("m1", wished: .manager), moved]
        #expect(Self.steps(nodes, group) == [.move(nodeID: "m2", incarnation: 0, address: "192.0.2.9:2377")])
        // What a node said that is not there now is old.
        moved.status.state = .down
        #expect(Self.steps([nodes[0], moved], group).isEmpty)
        moved.status.state = .ready
        moved.clusterAddress = nil
        #expect(Self.steps([nodes[0], moved], group).isEmpty)
    }

    @Test func admittedNodeThatNeverCameIsNamed() {
        var late = Self.node("w1", wished: .worker)
        late.status = NodeStatus(state: .down, because: .joined)
        let here = Self.node("m1", wished: .manager)
        #expect(RolePlan([late, here], [Self.member("m1", leads: true)]).silent == ["w1"])
    }

    /// Its agent may not reach its own advertise address, behind a NAT for example.
    @Test func aLeaderIsNeverOneThatNeverCame() {
        var founder = Self.node("m1", wished: .manager)
        founder.status = NodeStatus(state: .down, because: .joined)
        #expect(RolePlan([founder], [Self.member("m1", leads: true)]).silent.isEmpty)
    }

    // MARK: Simulated

    /// A group whose nodes do what the steps say, or die over it; who leads changes, and wishes do.
    private struct Machine {
        var nodes: [String: Node] = [:]
        /// What each node has written down: its certificate.
        var certificates: [String: (NodeRole, UInt32)] = [:]
        var isUp: [String: Bool] = [:]
        /// Places by node and incarnation; the value says whether it votes.
        var group: [String: Bool] = [:]
        var leader = "n0"
        var random: SeededRandom

        init(seed: UInt64) {
            random = SeededRandom(seed: seed)
            for number in 0..<7 {
                let id = "n\(number)"
                nodes[id] = RolePlanTests.node(id, wished: number < 3 ? .manager : .worker)
                certificates[id] = (number < 3 ? .manager : .worker, 0)
                isUp[id] = true
                if number < 3 { group["\(id)#0"] = true }
            }
        }

        var members: [GroupMember] {
            group.sorted { $0.key < $1.key }.enumerated().map { place, entry in
                let parts = entry.key.split(separator: "#")
                let (id, incarnation) = (String(parts[0]), UInt32(parts[1]) ?? 0)
                return GroupMember(
                    place: UInt64(place), nodeID: id, incarnation: incarnation, address: "\(id):2377",
                    isVoter: entry.value, isReachable: isThere(id, incarnation), isLeader: id == leader)
            }
        }

        /// Whether that life of the node answers.
        func isThere(_ id: String, _ incarnation: UInt32) -> Bool {
            guard let certificate = certificates[id] else { return false }
            return isUp[id] == true && certificate.0 == .manager && certificate.1 == incarnation
        }

        var hasQuorum: Bool {
            let voters = members.filter(\.isVoter)
            return voters.count { $0.isReachable } > voters.count / 2
        }

        var sorted: [Node] { nodes.values.sorted { $0.id < $1.id } }

        mutating func elect() {
            let able = members.filter { $0.isVoter && $0.isReachable }.compactMap(\.nodeID)
            if !able.contains(leader), !able.isEmpty { leader = able[random.below(able.count)] }
        }

        /// One step of the leader's, or what keeps it from being taken.
        mutating func take(_ step: RolePlan.Step) {
            switch step {
            case .ask(let id):
                guard isUp[id] == true, let node = nodes[id] else { return }
                // The node writes it down; the word that it did may be lost.
                certificates[id] = (node.currentRole, node.incarnation ?? 0)
                guard random.chance(70) else { return }
                nodes[id]?.certificate = NodeCertificate(
                    issuer: "r", trusted: ["r"], role: node.currentRole, incarnation: node.incarnation ?? 0)
            case .admit(let id, let incarnation, _):
                #expect(nodes[id]?.spec.role == .manager && nodes[id]?.incarnation ?? 0 == incarnation)
                guard isThere(id, incarnation) else { return }
                group["\(id)#\(incarnation)"] = random.chance(80) || group["\(id)#\(incarnation)"] == true
            case .handOver(let id): leader = id
            case .renew: Issue.record("no member of this cluster is outdated")
            case .expel(let place, _):
                let member = members[Int(place)]
                #expect(!member.isLeader)
                group["\(member.nodeID ?? "")#\(member.incarnation)"] = nil
                #expect(hasQuorum, "expelling \(member) loses the quorum")
            case .retire(let id):
                #expect(!members.contains { $0.nodeID == id && $0.incarnation == nodes[id]?.incarnation ?? 0 })
                nodes[id]?.role = .worker
            case .move, .wait: break
            }
        }

        mutating func wish() {
            let id = "n\(random.below(7))"
            guard var node = nodes[id] else { return }
            let wanted: NodeRole = node.spec.role == .manager ? .worker : .manager
            let others = Set(nodes.values.filter { $0.spec.role == .manager && $0.id != id }.map(\.id))
            if wanted == .worker {
                guard (try? NodeRoleChange.check(demotionOf: node, managers: others, members)) != nil else { return }
            }
            node.wish(wanted)
            nodes[id] = node
        }
    }

    @Test(arguments: 0..<200 as Range<UInt64>) func everyNodeBecomesWhatItIsWishedToBe(seed: UInt64) {
        var machine = Machine(seed: seed)
        for _ in 0..<300 {
            let id = "n\(machine.random.below(7))"
            if machine.random.chance(5) {
                machine.isUp[id]?.toggle()
                // Faults are kept below what the group bears: losing the quorum is not what this is about.
                if !machine.hasQuorum { machine.isUp[id]?.toggle() }
            }
            machine.elect()
            if machine.random.chance(20) { machine.wish() }
            let plan = RolePlan(machine.sorted, machine.members)
            if let step = machine.random.pick(plan.steps) { machine.take(step) }
        }
        for id in machine.isUp.keys { machine.isUp[id] = true }
        for _ in 0..<200 {
            machine.elect()
            guard let step = machine.random.pick(RolePlan(machine.sorted, machine.members).steps) else { break }
            machine.take(step)
        }
        #expect(RolePlan(machine.sorted, machine.members).steps.isEmpty)
        let wished = machine.sorted.filter { $0.spec.role == .manager }.map { "\($0.id)#\($0.incarnation ?? 0)" }
        #expect(machine.group.keys.sorted() == wished && machine.group.values.allSatisfy { $0 })
        for node in machine.sorted {
            let certificate = machine.certificates[node.id]
            #expect(certificate?.0 == node.spec.role && certificate?.1 == node.incarnation ?? 0)
        }
    }

    @Test(arguments: [NodeRole.manager, .worker], [NodeRole.manager, .worker])
    func certificateFromBeforeTheLastChangeOfRoleIsRenewed(role: NodeRole, onDisk: NodeRole) async throws {
        let cluster = try await TestCluster()
        try await cluster.addNode("n1")
        var node = try #require(cluster.snapshot.get(Node.self, "n1"))
        (node.spec.role, node.role, node.incarnation) = (role, role, 2)
        node.certificate = NodeCertificate(issuer: "root", trusted: [], role: role, incarnation: 2)
        node.note(certifiedRole: role, incarnation: 2)
        #expect(node.hasItsCertificate && node.incarnation == 2)
        // The node may register again before it has renewed its certificate.
        for _ in 0..<2 { node.note(certifiedRole: onDisk, incarnation: 1) }
        #expect(node.incarnation == (role == .manager ? 3 : 2))
        #expect(RolePlan([node], []).steps == [.ask(nodeID: "n1")])
    }
}
