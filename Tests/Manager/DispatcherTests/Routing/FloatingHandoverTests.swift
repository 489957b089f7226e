import Model
import Platform
import TestSupport
import Testing

@testable import Dispatcher

/// A leader and three nodes, in steps of 50 ms. Messages keep their order, and take one to three steps.
private struct Proxies {
    struct Host {
        var candidate: FloatingHandover.Candidate
        var isConnected = true
        var order = FloatingOrder(address: nil, epoch: 0)
        var holds = false
        var nextReport = Duration.zero
        var orders: [(due: Duration, order: FloatingOrder)] = []
        var reports: [(due: Duration, report: FloatingReport)] = []
    }

    let address = AddressRange(bytes: [192, 0, 2, 10])
    var hosts = ["a", "b", "c"].map { Host(candidate: .init(nodeID: $0)) }
    var leader = FloatingHandover(termBegin: .zero)
    var now = Duration.zero
    var random: Seeded

    var holders: [String] { hosts.filter(\.holds).map(\.candidate.nodeID) }

    /// - Parameter check: called after each step.
    mutating func pass(_ time: Duration, check: (Proxies) -> Void = { _ in }) {
        let end = now + time
        while now < end {
            now += .milliseconds(50)
            for place in hosts.indices where hosts[place].isConnected { exchange(place) }
            _ = leader.plan(address, command: nil, among: hosts.map(\.candidate), at: now)
            for place in hosts.indices {
                guard let order = leader.takeOrder(for: hosts[place].candidate.nodeID) else { continue }
                let due = arrival()
                hosts[place].orders.append((due, order))
            }
            check(self)
        }
    }

    mutating func reconnect(_ place: Int) {
        leader.disconnect(hosts[place].candidate.nodeID)
        hosts[place] = Host(candidate: hosts[place].candidate, holds: hosts[place].holds)
    }

    mutating func elect() {
        leader = FloatingHandover(termBegin: now)
        for place in hosts.indices where hosts[place].isConnected { reconnect(place) }
    }

    private mutating func arrival() -> Duration { now + .milliseconds(50 * Int.random(in: 1...3, using: &random)) }

    private mutating func exchange(_ place: Int) {
        var host = hosts[place]
        while let first = host.orders.first, first.due <= now {
            if first.order != host.order { host.nextReport = now }
            host.order = first.order
            if first.order.epoch > 0 { host.holds = first.order.holds }
            host.orders.removeFirst()
        }
        if now >= host.nextReport, host.holds || host.order.address != nil {
            host.reports.append((arrival(), FloatingReport(epoch: host.order.epoch, held: host.holds ? address : nil)))
            host.nextReport = now + FloatingOrder.reportPeriod
        }
        while let first = host.reports.first, first.due <= now {
            leader.note(first.report, from: host.candidate.nodeID, at: now)
            host.reports.removeFirst()
        }
        hosts[place] = host
    }
}

@Suite struct FloatingHandoverTests {
    private func started(_ seed: UInt64 = 1) -> Proxies {
        var proxies = Proxies(random: Seeded(seed))
        proxies.pass(.seconds(5))
        return proxies
    }

    @Test func aSilentHolderIsReplacedAndGivesUpWhenItReturns() {
        var proxies = started()
        #expect(proxies.holders == ["a"] && proxies.leader.holder == "a")
        proxies.hosts[0].isConnected = false
        proxies.pass(.seconds(2))
        #expect(proxies.holders == ["a"])
        proxies.pass(.seconds(1.5))
        #expect(proxies.holders == ["a", "b"])
        let epoch = proxies.hosts[1].order.epoch
        proxies.reconnect(0)
        proxies.pass(.seconds(1))
        #expect(proxies.holders == ["b"])
        #expect(proxies.hosts[1].order.epoch > epoch, "the holder announces itself again")
    }

    @Test func aNewLeaderLeavesTheAddressWhereItIs() {
        var proxies = started()
        proxies.hosts[0].candidate.isAvailable = false
        proxies.pass(.seconds(1))
        proxies.hosts[0].candidate.isAvailable = true
        proxies.elect()
        proxies.pass(.seconds(10)) { #expect($0.holders == ["b"]) }
    }

    @Test func aDrainedHolderKeepsTheAddressWhileNoOtherProxyServes() {
        var proxies = started()
        proxies.hosts[0].candidate.isAvailable = false
        for place in 1...2 { proxies.hosts[place].candidate.isServing = false }
        proxies.pass(.seconds(10)) { #expect($0.holders == ["a"]) }
    }

    @Test func theAddressLeavesAProxyWithAProblemUnlessAllHaveOne() {
        var proxies = started()
        for place in 0...2 { proxies.hosts[place].candidate.hasProblem = true }
        proxies.pass(.seconds(5)) { #expect($0.holders == ["a"]) }
        proxies.hosts[2].candidate.hasProblem = false
        proxies.pass(.seconds(1))
        #expect(proxies.holders == ["c"])
    }

    @Test(arguments: 1...50)
    func twoConnectedNodesNeverHoldTheAddress(seed: UInt64) {
        var proxies = started(seed)
        var random = Seeded(~seed)
        for _ in 0..<60 {
            let place = Int.random(in: 0..<3, using: &random)
            switch Int.random(in: 0..<6, using: &random) {
            case 0, 1: proxies.hosts[place].candidate.isAvailable.toggle()
            case 2: proxies.hosts[place].candidate.isServing?.toggle()
            case 3: proxies.elect()
            default: proxies.reconnect(place)
            }
            proxies.pass(.milliseconds(Int.random(in: 50...700, using: &random))) { #expect($0.holders.count <= 1) }
        }
        for place in 0..<3 { proxies.hosts[place].candidate = .init(nodeID: proxies.hosts[place].candidate.nodeID) }
        proxies.pass(.seconds(5))
        #expect(proxies.holders.count == 1)
    }
}
