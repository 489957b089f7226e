import Platform
import TestSupport
import Testing

@testable import Daemon

@Suite(.timeLimit(.minutes(15))) struct SilentRegistriesTests {
    private let clock = HandClock()
    private let silent: SilentRegistries

    init() async {
        let (silent, clock) = (SilentRegistries(clock: clock), clock)
        self.silent = silent
        await #expect(throws: SilentRegistries.Timeout.self) {
            try await silent.ask("a.example", within: .zero, maySkip: true) { try await clock.sleep(for: .seconds(1)) }
        }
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
