import Testing

@testable import Planning
@testable import Reconciliation

@Suite struct ServiceBurstTests {
    /// The delay of the round after one of so many writes, if services are created at these milliseconds after it.
    private func delay(writes: Int, arrivals: [Int]) -> Duration {
        var burst = ServiceBurst()
        burst.noteRound(writes: writes, services: 1, at: .zero)
        // The first round's own writes wake the planners.
        let idle = burst.pause(services: 1, at: .zero)
        #expect(idle == nil)
        let start = Duration.milliseconds(arrivals[0])
        var now = start
        while let pause = burst.pause(services: 1 + arrivals.count { .milliseconds($0) <= now }, at: now) {
            now += pause
        }
        return now - start
    }

    @Test func smallServicesNeverWait() { #expect(delay(writes: 10, arrivals: [5, 10, 15]) == .zero) }

    @Test func serviceLongAfterALargeOneDoesNotWait() { #expect(delay(writes: 100, arrivals: [500]) == .zero) }

    @Test func largeServicesWaitForTheLastOfThem() {
        #expect(delay(writes: 100, arrivals: [5, 50, 100, 900]) == .milliseconds(225))
    }

    @Test func endlessBurstIsPlannedWithinASecond() {
        #expect(delay(writes: 100, arrivals: Array(1...5_000)) == .milliseconds(975))
    }
}
