import Model
import Platform
import TestSupport
import Testing

@testable import Overlay

/// Nodes on a simulated internet. A tunnel carries packets while both ends know each other, and one has an endpoint at which the other is open.
private struct Internet {
    var members: [SiteMap.Member] = []
    var nodes: [String: SiteLinks] = [:]
    /// The endpoint of each node whose port is open.
    var open: [String: SocketAddress] = [:]
    /// Pairs between which nothing passes.
    var cut: Set<Set<String>> = []
    private var readings: [String: [String: SiteLinks.Reading]] = [:]

    mutating func add(_ id: String, isManager: Bool = false, isOpen: Bool, network: String? = nil) {
        let number = UInt8(members.count + 1)
        let key = String(repeating: "A", count: 41) + "\(Character(UnicodeScalar(65 + number)))A="
        let outer = IPv4Address(203, 0, 113, number)
        var end = SiteEnd(
            tunnel: TunnelEnd(publicKey: key, port: 4787), network: network ?? id,
            hosts: [AddressRange(bytes: [192, 0, 2, number]), AddressRange(bytes: outer.bytes)])
        end.localAddress = IPv4Address(192, 168, 1, number)
        let address = SiteAddress(of: id).node
        members.append(
            .init(
                nodeID: id, site: end.network, isManager: isManager, clusterHost: address, dataPath: address, end: end))
        if isOpen { open[id] = .ipv4(outer, 4787) }
        nodes[id] = SiteLinks(nodeID: id, map: SiteMap())
    }

    /// Each second, all nodes look and the managers' links reach the map.
    mutating func pass(_ seconds: Int) {
        for _ in 0..<seconds {
            for (place, member) in members.enumerated() where member.isManager {
                members[place].end.links = nodes[member.nodeID]?.directLinks
            }
            for own in members {
                for other in members where carries(own, other) {
                    var reading = readings[own.nodeID]?[other.end.tunnel.publicKey] ?? .init()
                    reading.endpoint = open[other.nodeID] ?? .ipv4(IPv4Address(198, 51, 100, 1), 9)
                    reading.receivedBytes += 64
                    reading.handshake = 1 + Int64(reading.receivedBytes / (64 * 120))
                    readings[own.nodeID, default: [:]][other.end.tunnel.publicKey] = reading
                }
            }
            for id in members.map(\.nodeID) {
                nodes[id]?.follow(SiteMap(members: members))
                for (key, endpoint) in nodes[id]?.look(readings[id] ?? [:], isRoutable: { _ in true }) ?? [] {
                    readings[id, default: [:]][key, default: .init()].endpoint = endpoint
                }
            }
        }
    }

    private func carries(_ first: SiteMap.Member, _ second: SiteMap.Member) -> Bool {
        !cut.contains([first.nodeID, second.nodeID])
            && [(first, second), (second, first)].contains { from, to in
                open[to.nodeID] != nil && readings[from.nodeID]?[to.end.tunnel.publicKey]?.endpoint == open[to.nodeID]
            }
    }

    private func peer(of id: String, for other: String) -> SiteMap.Member? {
        let key = nodes[id]?.peers.first { $0.addresses.contains(SiteAddress(of: other).node) }?.publicKey
        return members.first { $0.end.tunnel.publicKey == key }
    }

    /// The nodes that a packet passes, by WireGuard's rules; nil if it is lost.
    func path(_ from: String, _ to: String) -> [String]? {
        var hops = [from]
        while let last = members.first(where: { $0.nodeID == hops.last }), last.nodeID != to {
            guard hops.count < 3, let next = peer(of: last.nodeID, for: to), carries(last, next),
                peer(of: next.nodeID, for: from) == last
            else { return nil }
            hops.append(next.nodeID)
        }
        return hops
    }
}

@Suite struct SiteLinksTests {
    private var cluster: Internet {
        var internet = Internet()
        for id in ["m1", "m2"] { internet.add(id, isManager: true, isOpen: true) }
        for id in ["home1", "home2"] { internet.add(id, isOpen: false) }
        internet.add("cloud", isOpen: true)
        internet.pass(15)
        return internet
    }

    @Test func onlyNodesWithoutAnOpenPortUseARelay() {
        var internet = cluster
        internet.pass(400)
        #expect(internet.path("home1", "cloud") == ["home1", "cloud"])
        #expect(internet.path("cloud", "home2") == ["cloud", "home2"])
        #expect(internet.path("home1", "home2") == ["home1", "m1", "home2"])
    }

    @Test func bothEndsChooseAnotherRelayWhenOneEndLosesTheFirst() {
        var internet = cluster
        internet.cut = [["home2", "m1"]]
        internet.pass(7)
        #expect(internet.path("home1", "home2") == ["home1", "m2", "home2"])
        #expect(internet.path("home2", "m1") == ["home2", "m2", "m1"])
        #expect(internet.nodes["home2"]?.isCutOff == false)
        internet.cut.insert(["home2", "m2"])
        internet.pass(7)
        #expect(internet.nodes["home2"]?.isCutOff == true)
    }

    @Test func aTunnelThatStopsAnsweringIsDownAlthoughPacketsStillArrive() throws {
        let internet = cluster
        var links = try #require(internet.nodes["home1"])
        for second in 1...7 {
            let reading = SiteLinks.Reading(
                endpoint: internet.open["m1"], handshake: 1, receivedBytes: UInt64(second) << 20)
            let readings = Dictionary(uniqueKeysWithValues: internet.members.map { ($0.end.tunnel.publicKey, reading) })
            let answering = second == 1 ? ["m1", "cloud"] : ["m1"]
            _ = links.look(readings, answers: Set(answering.map { SiteAddress(of: $0).link })) { _ in true }
        }
        #expect(links.directLinks["m1"] != nil && links.directLinks["cloud"] == nil)
    }

    @Test func aManagerThatDependsOnARelayReportsIt() {
        var internet = cluster
        #expect(internet.nodes.values.allSatisfy { $0.flaw == nil })
        for id in ["m3", "m4"] { internet.add(id, isManager: true, isOpen: false) }
        internet.pass(15)
        #expect(internet.nodes.filter { $0.value.flaw == .relayedManager }.keys.sorted() == ["m3", "m4"])
    }

    @Test(arguments: 1...20)
    func allPairsWithACommonManagerMeetSoonAfterRandomFaults(seed: UInt64) {
        var (internet, random) = (cluster, Seeded(seed))
        let ids = internet.members.map(\.nodeID)
        for _ in 0..<5 {
            internet.cut = Set((0..<3).map { _ in Set(ids.shuffled(using: &random).prefix(2)) })
            internet.pass(25)
            for from in ids {
                for to in ids where to != from {
                    let hasRelay = ["m1", "m2"].contains { internet.cut.isDisjoint(with: [[from, $0], [to, $0]]) }
                    #expect(!hasRelay || internet.path(from, to) != nil, "\(from) to \(to), cut: \(internet.cut)")
                }
            }
        }
    }

    @Test func aPairThatTheUserDividesKeepsItsPathUntilItsTunnelWorks() {
        var internet = Internet()
        for id in ["a", "b"] { internet.add(id, isManager: true, isOpen: true, network: "a") }
        internet.cut = [["a", "b"]]
        internet.members[1].site = "a/other"
        let announced = SiteAddress(of: "b").node
        internet.pass(60)
        #expect(internet.nodes["a"]?.paths.address(for: announced) == IPv4Address(192, 168, 1, 2))
        #expect(internet.nodes["a"]?.flaw == .notEncrypted)
        internet.cut = []
        internet.pass(20)
        #expect(internet.nodes["a"]?.paths.address(for: announced) == announced)
        internet.cut = [["a", "b"]]
        internet.pass(20)
        #expect(internet.nodes["a"]?.paths.address(for: announced) == announced, "it never returns to clear text")
    }

    @Test func aMemberWithAnInvalidKeyIsLeftOut() {
        var internet = cluster
        internet.members[4].end.tunnel.publicKey = "x\n[Peer]"
        internet.pass(1)
        #expect(internet.nodes["m1"]?.peers.count == 3)
    }

    @Test func theOutputOfWgIsReadAndSurvivesDamage() {
        let dump =
            "private\tpublic\t4787\toff\n"
            + "a\t(none)\t[2001:db8::1]:4787\t246.1.2.3/32,247.1.2.3/32\t17\t900\t800\t25\n"
            + "b\t(none)\t(none)\t246.1.2.4/32,247.9.9.9/32\t0\t0\t148\t25\n"
        let first = SiteLinks.Reading(
            endpoint: SocketAddress.parse("[2001:db8::1]:4787"), handshake: 17, receivedBytes: 900, isDirect: true)
        #expect(SiteInterface.readings(in: dump) == ["a": first, "b": .init()])
        var random = Seeded(56)
        for _ in 0..<2000 {
            var bytes = Array(dump.utf8)
            bytes[Int.random(in: bytes.indices, using: &random)] = UInt8.random(in: 0...255, using: &random)
            #expect(SiteInterface.readings(in: String(decoding: bytes, as: UTF8.self)).count <= 2)
        }
    }
}
