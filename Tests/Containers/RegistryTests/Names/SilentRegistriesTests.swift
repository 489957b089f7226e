import Platform
import TestSupport
import Testing

@testable import Registry

@Suite(.timeLimit(.minutes(15))) struct SilentRegistriesTests {
    private let clock = HandClock()
    private let silent: SilentRegistries

    init() async throws {
        let (silent, clock) = (SilentRegistries(clock: clock), clock)
        self.silent = silent
        let request = Task {
            try await silent.ask("a.example", within: .seconds(4), maySkip: true) {
                try await clock.sleep(for: .seconds(5))
            }
        }
        try await eventually { clock.sleeping == 2 }
        clock.advance(by: .seconds(4))
        await #expect(throws: SilentRegistries.Timeout.self) { try await request.value }
    }

    private func isAsked(_ domain: String, maySkip: Bool = true) async -> Bool {
        (try? await silent.ask(domain, within: .seconds(600), maySkip: maySkip) { true }) ?? false
    }

    @Test func aRegistryThatTimedOutIsSkippedForAMinute() async {
        clock.advance(by: .seconds(59))
        #expect(await !isAsked("a.example"))
        #expect(await isAsked("b.example"))
        clock.advance(by: .seconds(1))
        #expect(await isAsked("a.example"))
    }

    @Test func aNameWithoutABuildIsStillLookedUpAndItsAnswerEndsTheSkipping() async {
        #expect(await isAsked("a.example", maySkip: false))
        #expect(await isAsked("a.example"))
    }
}
