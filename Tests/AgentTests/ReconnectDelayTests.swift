import Model
import Testing

@testable import Agent

@Suite struct ReconnectDelayTests {
    @Test(arguments: [(1, 0), (2, 0), (4, 3), (10, 12), (600, 15)])
    func onlyLongHeartbeatPeriodsSpreadTheReturn(period: Int, spread: Int) {
        #expect(ReconnectDelay.spread(heartbeat: .seconds(period)) == .seconds(spread))
    }

    /// The last heartbeat may be a period old when the connection ends, and the node is down after three.
    @Test func aNodeThatWaitsIsNotDown() {
        for period in (1...120).map({ Duration.milliseconds($0 * 500) }) {
            let wait = ReconnectDelay.spread(heartbeat: period) + ReconnectDelay.after(attempts: 0)
            #expect((period + wait) * 1.1 < period * 3)
        }
    }
}
