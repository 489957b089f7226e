import RaftSimulation
import Testing

@testable import Raft

@Suite struct ElectionPaceTests: SimulatedGroupTests {
    private func timeouts(roundTrip: Int, writes: [Int] = []) -> [Duration] {
        var pace = ElectionPace()
        pace.roundTrip = .milliseconds(roundTrip)
        for write in writes { pace.note(write: .milliseconds(write)) }
        let found = pace.timeouts(RaftSettings())
        return [found.shortest, found.longest]
    }

    @Test func timeoutsGrowOnlyWithLastingDelays() {
        #expect(
            timeouts(roundTrip: 2, writes: [5, 5, 5, 5, 5, 900, 900, 900, 900]) == [.milliseconds(500), .seconds(1)])
        #expect(timeouts(roundTrip: 150) == [.milliseconds(1500), .seconds(3)])
        #expect(timeouts(roundTrip: 0, writes: Array(repeating: 250, count: 9)) == [.seconds(1), .seconds(2)])
        #expect(timeouts(roundTrip: 9000) == [.seconds(5), .seconds(10)])
    }

    /// A packet that is lost twice holds up its TCP connection for about a second at this distance.
    @Test(arguments: [false, true], 1...3)
    func distantManagersKeepTheirLeaderThroughLostPacketsOnlyWithThePace(isPaced: Bool, seed: UInt64) throws {
        let simulation = try group(3, seed: seed)
        simulation.network.distance = 75_000_000
        var pace = ElectionPace()
        pace.roundTrip = .milliseconds(isPaced ? 150 : 0)
        for member in simulation.members { member.driver?.follow(pace) }
        try simulation.run(until: simulation.now + Self.second)
        let elections = simulation.elections
        for _ in 0..<10 {
            guard let leader = simulation.leader else { break }
            for other in simulation.members {
                simulation.network.clogs[.init(from: leader.id, to: other.id)] = simulation.now + 1_200_000_000
            }
            try simulation.run(until: simulation.now + 3 * Self.second)
        }
        #expect((simulation.elections == elections) == isPaced)
        simulation.isolate(try leader(simulation).id)
        let before = simulation.elections
        try simulation.run(until: simulation.now + 8 * Self.second)
        #expect(simulation.elections > before)
    }
}
