import DockerAPI
import Platform
import Testing

@testable import Engine

@Suite struct ContainerHealthTests {
    private let start = Timestamp(seconds: 1_000)

    private func check(_ code: Int32, at seconds: Int64) -> ContainerHealth.Check {
        let instant = Timestamp(seconds: 1_000 + seconds)
        return ContainerHealth.Check(start: instant, end: instant, code: code, output: "\(seconds)")
    }

    @Test(arguments: [
        ("not ready:\r\n\tno database\n", "not ready: no database"), (" \n", "exit status 1, no output"),
        ("\u{1b}[2Jgone", "[2Jgone"), (String(repeating: "  File app.py\n", count: 30) + "KeyError\n", "KeyError"),
        ("a" + String(repeating: "é", count: 500), "a" + String(repeating: "é", count: 99)),
    ])
    func aFailedCheckIsSummedUpInOneShortLine(output: String, line: String) {
        var health = ContainerHealth()
        health.take(.init(start: start, end: start, code: 1, output: output), of: HealthCheck(), startedAt: start)
        #expect(health.lastFailure == line)
        health.take(check(0, at: 1), of: HealthCheck(), startedAt: start)
        #expect(health.lastFailure == nil)
    }

    @Test(arguments: [false, true]) func startLimitProtectsOnlyAContainerThatWasNeverHealthy(wasHealthy: Bool) {
        var health = ContainerHealth()
        func take(_ code: Int32, at second: Int64) {
            health.take(check(code, at: second), of: HealthCheck(), startedAt: start, startLimit: 300_000_000_000)
        }
        if wasHealthy { take(0, at: 1) }
        for second: Int64 in [30, 60, 90, 299] { take(1, at: second) }
        #expect(health.status == (wasHealthy ? .unhealthy : .starting))
        take(1, at: 300)
        #expect(health.status == .unhealthy)
    }

    @Test func firstStartOutlastsTheStartLimit() {
        var health = ContainerHealth()
        for second: Int64 in 400..<410 {
            health.take(check(1, at: second), of: HealthCheck(), startedAt: start, startLimit: 1, isInFirstStart: true)
        }
        #expect(health.status == .starting && health.failures == 10)
    }

    /// scenarios.md, Health and restart: `start-period 30s`, `retries 3`.
    @Test func failuresCountAfterTheStartPeriodOrTheFirstSuccess() {
        let settings = HealthCheck(startPeriod: 30_000_000_000, retries: 3)
        var health = ContainerHealth()
        for second in 1...10 { health.take(check(1, at: Int64(second)), of: settings, startedAt: start) }
        #expect(health.status == .starting && health.failures == 0)
        #expect(health.checks.map(\.output) == ["6", "7", "8", "9", "10"])
        var late = health
        health.take(check(0, at: 11), of: settings, startedAt: start)
        #expect(health.status == .healthy)
        for second in 12...13 { health.take(check(1, at: Int64(second)), of: settings, startedAt: start) }
        #expect(health.status == .healthy && health.failures == 2)
        health.take(check(-1, at: 14), of: settings, startedAt: start)
        #expect(health.status == .unhealthy)
        health.take(check(0, at: 15), of: settings, startedAt: start)
        #expect(health.status == .healthy && health.failures == 0)
        for second in 30...32 { late.take(check(1, at: Int64(second)), of: settings, startedAt: start) }
        #expect(late.status == .unhealthy)
        // scenarios.md, Health and restart: an unhealthy container is restarted.
        let next = ContainerHealth(after: late)
        #expect(next.status == .starting && next.failures == 0 && next.checks == late.checks)
    }

    @Test func pausesFollowTheSettings() {
        let settings = HealthCheck(interval: 10_000_000_000, startPeriod: 30_000_000_000, startInterval: 1_000_000_000)
        var health = ContainerHealth()
        func pause(_ now: Int64, last: Int64) -> Duration {
            health.pause(
                settings, startedAt: start, last: Timestamp(seconds: 1_000 + last), now: Timestamp(seconds: 1_000 + now)
            )
        }
        #expect(pause(0, last: 0) == .seconds(1))
        #expect(pause(31, last: 31) == .seconds(10))
        health.take(check(0, at: 2), of: settings, startedAt: start)
        #expect(pause(2, last: 2) == .seconds(10))
        // The daemon was away; the clock was set back.
        #expect(pause(6, last: 2) == .seconds(6))
        #expect(pause(100, last: 2) == .zero)
        #expect(pause(2, last: 500) == .seconds(10))
    }

    @Test func outputIsBoundedTextWhateverItIs() {
        #expect(ContainerHealth.text(Array("well\n".utf8)) == "well\n")
        for bytes in [Array(repeating: UInt8(0xFF), count: 10_000), Array(String(repeating: "é", count: 5_000).utf8)] {
            let text = ContainerHealth.text(bytes)
            #expect((4_090...4_096).contains(text.utf8.count))
        }
    }

    @Test func settingsAreCheckedAndCompletedByTheImages() {
        let image = HealthCheck(test: ["CMD-SHELL", "check"], interval: 5_000_000, retries: 4)
        let own = HealthCheck(interval: 0, timeout: 7_000_000)
        #expect(
            own.completed(by: image)
                == HealthCheck(test: ["CMD-SHELL", "check"], interval: 5_000_000, timeout: 7_000_000, retries: 4))
        #expect(HealthCheck.none.completed(by: image).isActive == false)
        #expect(image.command(shell: ["/bin/sh", "-c"]) == ["/bin/sh", "-c", "check"])
        #expect(HealthCheck(test: ["CMD"]).command(shell: []) == nil)
        #expect(HealthCheck(interval: 5).problem == "Interval in Healthcheck cannot be less than 1ms")
        #expect(HealthCheck(retries: -1).problem != nil && HealthCheck(test: ["SH", "x"]).problem != nil)
    }
}
