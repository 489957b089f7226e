import Foundation
import Platform
import Synchronization
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(15))) struct ServiceGroupTests {
    private final class Diary: Sendable {
        private let entries = Mutex<[String]>([])
        func write(_ entry: String) { entries.withLock { $0.append(entry) } }
        var all: [String] { entries.withLock { $0 } }
    }

    private struct Part: ServiceGroup.Member {
        struct Refusal: Error {}
        let name: String
        let diary: Diary
        var refuses = false
        var hangs = false
        /// By which the start takes a second.
        var clock: HandClock?

        func start() async throws {
            try await clock?.sleep(for: .seconds(1))
            if refuses { throw Refusal() }
            diary.write("+\(name)")
        }

        func stop() async {
            if hangs {
                diary.write("\(name) hangs")
                try? await Task.sleep(for: .seconds(3_600))
            }
            diary.write("-\(name)")
        }
    }

    @Test func startsInOrderAndStopsInTheOpposite() async throws {
        let loop = try EventLoop(name: "test-group", time: HandClock())
        defer { loop.stop() }
        let diary = Diary()
        let group = ServiceGroup(["a", "b", "c"].map { Part(name: $0, diary: diary) }, loop: loop)
        try await group.start()
        async let end = group.waitForEnd()
        #expect(await group.stop().isEmpty)
        #expect(await end == nil)
        #expect(await group.stop().isEmpty)
        #expect(diary.all == ["+a", "+b", "+c", "-c", "-b", "-a"])
    }

    @Test func aFailedStartUndoesThoseBefore() async throws {
        let loop = try EventLoop(name: "test-refuse", time: HandClock())
        defer { loop.stop() }
        let diary = Diary()
        let group = ServiceGroup(
            [Part(name: "a", diary: diary), Part(name: "b", diary: diary, refuses: true)], loop: loop)
        await #expect(throws: Part.Refusal.self) { try await group.start() }
        #expect(diary.all == ["+a", "-a"])
    }

    @Test func hangingServiceIsLeftBehind() async throws {
        let clock = HandClock()
        let loop = try EventLoop(name: "test-hang", time: clock)
        defer { loop.stop() }
        let diary = Diary()
        let group = ServiceGroup(
            [Part(name: "a", diary: diary), Part(name: "b", diary: diary, hangs: true)],
            stopTimeout: .seconds(8), loop: loop)
        try await group.start()
        async let late = group.stop()
        // Its time runs before it is asked to stop; that of the other begins later, and then no more time passes.
        try await eventually { diary.all.last == "b hangs" }
        clock.advance(by: .seconds(8))
        #expect(await late == ["b"])
        #expect(diary.all == ["+a", "+b", "b hangs", "-a"])
    }

    @Test func stoppingWhileStartingStopsWhatHasStarted() async throws {
        let loop = try EventLoop(name: "test-early", time: HandClock())
        defer { loop.stop() }
        let diary = Diary()
        let clock = HandClock()
        let group = ServiceGroup(
            [Part(name: "a", diary: diary, clock: clock), Part(name: "b", diary: diary)], loop: loop)
        let start = Task { try await group.start() }
        try await eventually { clock.sleeping == 1 }
        await group.stop()
        clock.advance(by: .seconds(1))
        await #expect(throws: CancellationError.self) { try await start.value }
        #expect(diary.all == ["+a", "-a"])
    }

    @Test func aFailureEndsTheGroup() async throws {
        let loop = try EventLoop(name: "test-fail", time: HandClock())
        defer { loop.stop() }
        let diary = Diary()
        let group = ServiceGroup([Part(name: "a", diary: diary)], loop: loop)
        try await group.start()
        await group.fail(Part.Refusal(), service: "a")
        #expect(await group.waitForEnd() is Part.Refusal)
        #expect(diary.all == ["+a", "-a"])
    }

    @Test func signalsAreWaitedFor() async throws {
        let loop = try EventLoop(name: "test-signals")
        let first = Task { try await Signals.wait(for: [SIGUSR1, SIGUSR2], loop: loop) }
        let cancelled = Task { try await Signals.wait(for: [SIGUSR1, SIGUSR2], loop: loop) }
        // Until then a signal would end this process.
        try await eventually {
            [SIGUSR1, SIGUSR2].allSatisfy { number in
                var action = sigaction()
                return sigaction(number, nil, &action) == 0 && action.__sigaction_handler.sa_handler != nil
            }
        }
        cancelled.cancel()
        await #expect(throws: CancellationError.self) { try await cancelled.value }
        kill(getpid(), SIGUSR2)
        #expect(try await first.value == SIGUSR2)
        // Nobody waits now: kept for who comes.
        kill(getpid(), SIGUSR1)
        try await Task.sleep(for: .milliseconds(20))
        #expect(try await Signals.wait(for: [SIGUSR1], loop: loop) == SIGUSR1)
    }
}
