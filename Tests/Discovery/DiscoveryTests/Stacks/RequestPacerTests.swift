import HTTP
import Model
import Platform
import Testing

@testable import Discovery

@Suite struct RequestPacerTests {
    private static let start: Duration = .seconds(1_000)

    private func task(_ slot: Int, of stack: String = "shop") throws -> TaskCaller {
        try #require(TaskCaller(discoveryTask("\(stack)\(slot)", stack: stack)))
    }

    /// Sends one request after the other for 10 s, and returns their number.
    private func loop(_ task: TaskCaller, _ pacer: inout RequestPacer, bytes: Int = 0, responseBytes: Int = 0) throws
        -> Int
    {
        var now = Self.start
        var count = 0
        while now < Self.start + .seconds(10) {
            let wait = pacer.admit(of: task, bytes: bytes, now: now)
            now += try #require(wait)
            pacer.finish(of: task, bytes: responseBytes, now: now)
            count += 1
        }
        return count
    }

    /// Sends requests at once until one is refused, and returns the number of the others.
    private func flood(_ task: TaskCaller, _ pacer: inout RequestPacer, bytes: Int) -> Int {
        var count = 0
        while pacer.admit(of: task, bytes: bytes, now: Self.start) != nil { count += 1 }
        return count
    }

    @Test(arguments: [(0, 0, 2_400), (36 << 10, 0, 240), (0, 9 << 16, 240), (512 << 10, 16 << 20, 8)])
    func loopIsSlowedToTheRateAndNeverRefused(bytes: Int, responseBytes: Int, expected: Int) throws {
        var pacer = RequestPacer()
        let count = try loop(try task(1), &pacer, bytes: bytes, responseBytes: responseBytes)
        #expect(abs(count - expected) <= 2)
    }

    @Test func tasksOfAStackShareItsRateAndOtherStacksDoNot() throws {
        var pacer = RequestPacer()
        for other in [try task(2), try task(1, of: "blog")] {
            _ = pacer.admit(of: other, bytes: 0, now: Self.start)
        }
        let count = try loop(try task(1), &pacer)
        #expect(abs(count - 1_200) <= 2)
    }

    @Test(arguments: [(0, RequestPacer.Limits.open), (512 << 10, 7)])
    func floodIsRefusedAndDelaysNeitherRenewalsNorOtherTasks(bytes: Int, admitted: Int) throws {
        var pacer = RequestPacer()
        let (looping, other) = (try task(1), try task(2))
        let count = flood(looping, &pacer, bytes: bytes)
        let renewal = pacer.admitKeepAlive(of: looping, now: Self.start)
        let request = pacer.admit(of: other, bytes: 0, now: Self.start)
        #expect(count == admitted && renewal == .zero && request == .zero)
        #expect(RequestPacer.refusal(of: looping).message.contains("martlet.discovery.max-requests=400"))
    }

    @Test func floodOfRenewalsWaitsASecondAtMost() throws {
        var pacer = RequestPacer()
        let caller = try task(1)
        let waits = (0..<2_000).map { _ in pacer.admitKeepAlive(of: caller, now: Self.start) }
        #expect(waits.first == .zero && waits.max() == .seconds(1))
    }

    @Test func onlyRenewalsAndReportsToChecksKeepASessionAlive() {
        let paths = ["session/renew/a", "agent/check/pass/a", "agent/check/update/a", "session/create", "kv/renew"]
        #expect(
            paths.map { RequestPacer.isKeepAlive(HTTPRequest(.put, "/v1/" + $0)) } == [true, true, true, false, false])
    }
}
