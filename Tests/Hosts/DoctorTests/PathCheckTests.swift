import Platform
import TestSupport
import Testing

@testable import Doctor

@Suite struct PathCheckTests {
    private static func check(_ count: Int, focus: Int? = nil) -> PathCheck {
        let members = (0..<count).map { number in
            let address = IPv4Address(192, 0, 2, UInt8(number + 1))
            let ports = NodeReport.Ports(cluster: 2377, dataPath: 4789, wireGuard: 4788)
            return PathCheck.Member(
                name: "n\(number)", peer: .init(clusterAddress: address, dataPathAddress: address, ports: ports),
                examiner: nil, firewall: "ufw")
        }
        let focus = focus ?? count
        return PathCheck(of: Array(members[..<focus]), beside: Array(members[focus...]), needsEncryption: false)
    }

    private static func healthy(_ count: Int) -> [PathCheck.Observation?] {
        (0..<count).map { own in
            PathCheck.Observation(
                clockOffset: .zero ... .milliseconds(50), refusals: Array(repeating: nil, count: count),
                arrivals: (0..<count).filter { $0 != own }.map {
                    .init(sender: $0, port: 4789, size: 1500, routeMTU: 1500)
                })
        }
    }

    @Test(arguments: 1...50 as ClosedRange<UInt64>)
    func aRandomFaultIsBlamedOnItsReceiverAndSenderOnly(seed: UInt64) throws {
        var random = Seeded(seed)
        let count = Int.random(in: 2...9, using: &random)
        var seen = Self.healthy(count)
        #expect(Self.check(count).findings(in: seen).isEmpty)
        let order = (0..<count).shuffled(using: &random)
        let (sender, receiver) = (order[0], order[1])
        let place = try #require(seen[receiver]?.arrivals.firstIndex { $0.sender == sender })
        let kind = Int.random(in: 0..<3, using: &random)
        switch kind {
        case 0: seen[sender]?.refusals[receiver] = "timed out"
        case 1: seen[receiver]?.arrivals.remove(at: place)
        default: seen[receiver]?.arrivals[place].size = 1450
        }
        let findings = Self.check(count).findings(in: seen)
        #expect(findings.map(\.node) == ["n\(receiver)"])
        #expect(findings.first?.problem.contains("from n\(sender)") == true)
        #expect(findings.first?.advice.contains(["2377 proto tcp", "4789 proto udp", "to 1450"][kind]) == true)
    }

    @Test func pathsBetweenOtherNodesAreNotJudged() {
        var seen = Self.healthy(3)
        seen[1]?.refusals[2] = "timed out"
        #expect(Self.check(3, focus: 1).findings(in: seen).isEmpty)
        seen[0]?.refusals[2] = "timed out"
        #expect(Self.check(3, focus: 1).findings(in: seen).map(\.node) == ["n2"])
    }

    @Test func aNodeThatCouldNotSendIsNotReportedAsBlocked() {
        var seen = Self.healthy(2)
        seen[1] = nil
        seen[0]?.arrivals = []
        #expect(Self.check(2).findings(in: seen).isEmpty)
        #expect(Self.check(2).findings(in: [nil, nil]).isEmpty)
    }

    @Test(arguments: [(3, 90), (2, 90), (2, -90), (4, -90)])
    func theClockThatDiffersFromMostIsNamed(count: Int, seconds: Int) {
        var seen = Self.healthy(count)
        seen[1]?.clockOffset = .seconds(seconds) ... .seconds(seconds + 1)
        let findings = Self.check(count).findings(in: seen)
        #expect(findings.map(\.node) == ["n1"] && findings.first?.severity == .error)
        #expect(findings.first?.problem.contains(seconds > 0 ? "ahead" : "behind") == true)
    }

    @Test func aSlowAnswerIsNoWrongClock() {
        var seen = Self.healthy(3)
        seen[1]?.clockOffset = .seconds(-20) ... .seconds(5)
        #expect(Self.check(3).findings(in: seen).isEmpty)
    }
}
