import Engine
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Volumes

@Suite struct GatewayPortTests {
    @Test func onlyFourFailedChecksInARowAreAnOutage() async throws {
        let clock = HandClock()
        let checks = Mutex(0)
        async let outage = GatewayPort.outage(on: clock) {
            let number = checks.withLock {
                $0 += 1
                return $0
            }
            if number != 4 { throw EngineError(.runtime, "check \(number) has failed") }
        }
        try await clock.advance(by: .seconds(30)) { checks.withLock { $0 >= 8 } }
        #expect("\(try await outage)" == "check 8 has failed")
    }
}
