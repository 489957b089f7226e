import Images
import Synchronization
import TestSupport
import Testing

@testable import Registry

@Suite struct TransferTimingTests {
    private let clock = HandClock()

    @Test func aClosedPortIsTriedAgainAfterFiveMinutes() {
        let ports = ClosedPorts(time: clock)
        ports.note("n1")
        clock.advance(by: .seconds(299))
        #expect(ports.contains("n1") && !ports.contains("n2"))
        clock.advance(by: .seconds(1))
        #expect(!ports.contains("n1"))
    }

    @Test func progressIsReportedAtOnceAndThenEveryThreeSeconds() {
        let reports = Mutex<[String]>([])
        let reporter = FetchReporter(time: clock) { text in reports.withLock { $0.append(text) } }
        for second in 0...6 {
            reporter.take(.notice("event"), sizes: [:]) { _ in "\(second)" }
            clock.advance(by: .seconds(1))
        }
        #expect(reports.withLock { $0 } == ["0", "3", "6"])
    }
}
