import Platform
import Testing

@testable import Discovery

/// How a check stands by its results and the time. Names of rows are those of the table "Catalog and health".
@Suite struct CheckStateTests {
    private static let wall = Timestamp(seconds: 1_700_000_000)
    private static let ttl = definition { $0.ttl = .seconds(60) }
    private static let http = definition {
        $0.http = "http://127.0.0.1/"
        $0.interval = .seconds(10)
    }

    private static func definition(_ change: (inout CheckDefinition) -> Void) -> CheckDefinition {
        var check = CheckDefinition()
        (check.id, check.name, check.serviceID) = ("c", "check", "web")
        change(&check)
        return check
    }

    private static func result(_ status: CatalogCheck.Status, _ output: String = "") -> CheckResult {
        CheckResult(status: status, output: output)
    }

    @Test func aTTLRunsOutAndAWordBringsItBack() {
        var state = CheckState(Self.ttl, at: .zero, pause: .zero)
        #expect(state.status == .critical)
        state.hear(Self.result(.passing, "fine"), of: Self.ttl, at: .seconds(10))
        #expect(state.next(Self.ttl) == .seconds(70))
        #expect(state.advance(Self.ttl, to: .seconds(69)) == nil && state.status == .passing)
        #expect(state.advance(Self.ttl, to: .seconds(70)) == nil)
        #expect(state.result == Self.result(.critical, "TTL expired (last output before timeout follows): fine"))
        state.hear(Self.result(.warning), of: Self.ttl, at: .seconds(80))
        #expect(state.status == .warning && state.next(Self.ttl) == .seconds(140))
    }

    /// Row "Agent restarts 20 s after a beat of a 60 s TTL check".
    @Test(
        arguments: [
            (Duration.seconds(20), CatalogCheck.Status.passing, Duration.seconds(40)),
            (.seconds(59), .passing, .seconds(1)),
            (.seconds(60), .critical, nil), (.seconds(7_200), .critical, nil),
        ] as [(Duration, CatalogCheck.Status, Duration?)])
    func aWordCountsAcrossARestartForAsLongAsItWould(
        age: Duration, status: CatalogCheck.Status, left: Duration?
    ) {
        var before = CheckState(Self.ttl, at: .zero, pause: .zero)
        before.hear(Self.result(.passing, "beat"), of: Self.ttl, at: .seconds(100))
        let record = before.record(at: .seconds(105), wall: Self.wall + .seconds(5))
        #expect(record.time == Self.wall)
        // The new process counts from another start.
        let start = Duration.seconds(1_000)
        var after = CheckState(Self.ttl, at: start, pause: .zero)
        after.restore(record, of: Self.ttl, isSameBoot: true, at: start, wall: Self.wall + age)
        #expect(after.status == status)
        #expect(after.next(Self.ttl) == left.map { start + $0 })
    }

    @Test func afterAStartOfTheMachineNothingIsKnownToRun() {
        for definition in [Self.ttl, Self.http] {
            var state = CheckState(definition, at: .zero, pause: .seconds(3))
            let record = CheckState.Record(status: .passing, output: "fine", time: Self.wall)
            state.restore(record, of: definition, isSameBoot: false, at: .zero, wall: Self.wall + .seconds(5))
            #expect(state.status == .critical)
        }
    }

    /// Row "Same service and check registered again": a check never run starts critical, unless the registration sets a status.
    @Test func aNewCheckIsCriticalUnlessItSaysOtherwise() {
        #expect(CheckState(Self.http, at: .zero, pause: .zero).status == .critical)
        let passing = Self.definition {
            $0.ttl = .seconds(10)
            $0.status = .passing
        }
        #expect(CheckState(passing, at: .zero, pause: .zero).status == .passing)
    }

    @Test func thereIsNoSecondRunBeforeAResult() {
        var state = CheckState(Self.http, at: .zero, pause: .zero)
        #expect(state.advance(Self.http, to: .zero) == .run)
        #expect(state.advance(Self.http, to: .seconds(1_000)) == nil && state.next(Self.http) == nil)
        state.take(Self.result(.passing), of: Self.http, at: .seconds(1_000))
        #expect(state.next(Self.http) == .seconds(1_010))
        #expect(state.advance(Self.http, to: .seconds(1_010)) == .run)
    }

    @Test func resultsCountOnceThereAreEnoughInARow() {
        let definition = Self.definition {
            $0.tcp = "127.0.0.1:80"
            $0.interval = .seconds(1)
            $0.successBeforePassing = 3
            $0.failuresBeforeWarning = 2
            $0.failuresBeforeCritical = 4
        }
        var state = CheckState(definition, at: .zero, pause: .zero)
        func statuses(_ results: [CatalogCheck.Status]) -> [CatalogCheck.Status] {
            results.map { result in
                state.take(Self.result(result), of: definition, at: .zero)
                return state.status
            }
        }
        // The first result counts at once.
        #expect(statuses([.passing]) == [.passing])
        #expect(
            statuses([.critical, .passing, .critical, .critical, .critical, .critical])
                == [.passing, .passing, .passing, .warning, .warning, .critical])
        #expect(statuses([.passing, .passing, .passing]) == [.critical, .critical, .passing])
    }

    /// Row "DeregisterCriticalServiceAfter: 10s".
    @Test func aServiceIsRemovedAMinuteAfterItTurnedCritical() throws {
        var asked = Self.http
        asked.deregisterAfter = .seconds(10)
        let definition = try CheckRules.checked(asked, allowsCommands: false)
        #expect(definition.deregisterAfter == .seconds(60))
        var state = CheckState(definition, at: .zero, pause: .zero)
        state.take(Self.result(.passing), of: definition, at: .seconds(1))
        for second in stride(from: 10, through: 60, by: 10) {
            state.take(Self.result(.critical), of: definition, at: .seconds(second))
            #expect(state.advance(definition, to: .seconds(second)) == nil)
        }
        // One good result in between cancels it.
        state.take(Self.result(.passing), of: definition, at: .seconds(65))
        state.take(Self.result(.critical), of: definition, at: .seconds(75))
        #expect(state.advance(definition, to: .seconds(134)) == .run)
        #expect(state.next(definition) == .seconds(135))
        #expect(state.advance(definition, to: .seconds(135)) == .removal)
    }
}
