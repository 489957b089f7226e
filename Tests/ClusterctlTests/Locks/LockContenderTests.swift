import Testing

@testable import clusterctl

/// scenarios.md, Catalog, 5 and 6: a lock's holder that is cut off, and leaders that change.
@Suite struct LockContenderTests {
    private static let times = LockTimes(ttl: .seconds(15))

    /// A contender whose command runs since second 0.
    private func holder() -> LockContender {
        var contender = LockContender(times: Self.times)
        #expect(contender.begin(at: .zero) == [.open])
        #expect(contender.handle(.opened("me"), at: .zero) == [.read(after: 0)])
        #expect(contender.handle(.read(LockReading(index: 4)), at: .zero) == [.acquire(slot: 1, session: "me")])
        #expect(contender.handle(.acquired(.done), at: .zero) == [.read(after: 0)])
        let held = LockReading(index: 5, slots: [1: .init(session: "me", revision: 5)])
        #expect(
            contender.handle(.read(held), at: .zero) == [.start(slot: 1, revision: 5, session: "me"), .read(after: 5)])
        return contender
    }

    @Test func neverMoreAtWorkThanAllowed() {
        var (lost, kills) = (0, 0)
        for seed in 1...20 as ClosedRange<UInt64> {
            var simulation = LockSimulation(seed: seed)
            simulation.run()
            #expect(simulation.mostAtWork <= simulation.limit, "seed \(seed)")
            #expect(simulation.served.count == simulation.clientCount, "seed \(seed): somebody never gets the lock")
            lost += simulation.outcomes.count { if case .lost = $0 { true } else { false } }
            kills += simulation.kills
        }
        #expect(lost > 20 && kills > 5, "the faults do no harm")
    }

    @Test func simulationFindsAMissingLockDelay() {
        let hasFound = (1...60 as ClosedRange<UInt64>).contains { seed in
            var simulation = LockSimulation(seed: seed, hasDelay: false)
            simulation.run()
            return simulation.mostAtWork > simulation.limit
        }
        #expect(hasFound)
    }

    @Test func holderThatIsCutOffStopsByItsOwnClock() {
        var contender = holder()
        #expect(contender.handle(.tick, at: .seconds(3)) == [.renew("me")])
        // Carried out or not, nothing came back: the time counts from the last answer.
        for second in 4...14 {
            _ = contender.handle(.renewed(.unknown), at: .seconds(second))
            #expect(contender.handle(.tick, at: .seconds(second)) != [.terminate])
        }
        #expect(contender.handle(.tick, at: .seconds(15)) == [.terminate])
        #expect(contender.handle(.tick, at: .milliseconds(19_900)).isEmpty)
        #expect(contender.handle(.tick, at: .seconds(20)) == [.kill])
        #expect(contender.handle(.ended, at: .seconds(20)) == [.release(slots: [1], session: "me")])
        #expect(contender.handle(.released, at: .seconds(20)) == [.finish(.lost(.silence))])
        #expect(Self.times.delay > .seconds(20))
    }

    @Test func changeOfLeadersThatIsShorterThanTheTTLLosesNothing() {
        var contender = holder()
        #expect(contender.handle(.tick, at: .seconds(3)) == [.renew("me")])
        _ = contender.handle(.renewed(.unknown), at: .seconds(6))
        _ = contender.handle(.read(nil), at: .seconds(6))
        #expect(contender.handle(.tick, at: .seconds(14)) == [.renew("me"), .read(after: 0)])
        _ = contender.handle(.renewed(.alive), at: .milliseconds(14_500))
        #expect(!contender.handle(.tick, at: .seconds(28)).contains(.terminate))
        #expect(contender.handle(.tick, at: .seconds(29)) == [.terminate])
    }

    /// The answer may be old: the session is alive for a TTL from the time when the request was sent.
    @Test func lateAnswerCountsFromTheTimeOfItsRequest() {
        var contender = holder()
        #expect(contender.handle(.tick, at: .seconds(4)) == [.renew("me")])
        _ = contender.handle(.renewed(.alive), at: .seconds(12))
        #expect(!contender.handle(.tick, at: .milliseconds(18_900)).contains(.terminate))
        #expect(contender.handle(.tick, at: .seconds(19)) == [.terminate])
    }

    @Test func machineThatSleptStopsAtOnceByForce() {
        var contender = holder()
        #expect(contender.handle(.tick, at: .seconds(3_600)) == [.terminate, .kill])
    }

    @Test func sessionOrKeyThatIsGoneStopsTheCommand() {
        var contender = holder()
        _ = contender.handle(.tick, at: .seconds(3))
        #expect(contender.handle(.renewed(.gone), at: .seconds(4)) == [.terminate])
        #expect(contender.handle(.ended, at: .seconds(5)) == [.finish(.lost(.sessionEnded))])
        var other = holder()
        #expect(other.handle(.read(LockReading(index: 9)), at: .seconds(1)) == [.terminate])
    }

    @Test func delayIsWaitedFor() {
        var contender = LockContender(times: Self.times)
        _ = contender.begin(at: .zero)
        _ = contender.handle(.opened("me"), at: .zero)
        _ = contender.handle(.read(LockReading(index: 4)), at: .zero)
        #expect(contender.handle(.acquired(.refused), at: .zero) == [.read(after: 0)])
        #expect(contender.handle(.read(LockReading(index: 4)), at: .zero).isEmpty)
        #expect(contender.handle(.tick, at: .seconds(1)) == [.read(after: 0)])
        #expect(
            contender.handle(.read(LockReading(index: 4)), at: .seconds(1)) == [.acquire(slot: 1, session: "me")])
    }

    @Test func impatientOnesAndOtherLimitsAreTurnedAway() {
        let note = LockNote(holder: "host2, process 7", limit: 1)
        let held = LockReading(index: 4, slots: [1: .init(session: "other", revision: 4, note: note)])
        var impatient = LockContender(times: Self.times, isImpatient: true)
        _ = impatient.begin(at: .zero)
        _ = impatient.handle(.opened("me"), at: .zero)
        #expect(impatient.handle(.read(held), at: .zero) == [.release(slots: [], session: "me")])
        #expect(impatient.handle(.released, at: .zero) == [.finish(.taken(note))])
        var wide = LockContender(limit: 3, times: Self.times)
        _ = wide.begin(at: .zero)
        _ = wide.handle(.opened("me"), at: .zero)
        _ = wide.handle(.read(held), at: .zero)
        #expect(wide.handle(.released, at: .zero) == [.finish(.otherLimit(note))])
    }

    @Test func keysOfALockAreThoseOfConsul() {
        let keys = LockKeys(prefix: "jobs/a/", limit: 3)
        #expect(keys.root == "jobs/a/.lock" && keys.key(of: "session") == "jobs/a/session")
    }

    @Test func othersWaitLongerThanTheCommandCanLast() {
        for ttl in 10...50 {
            let times = LockTimes(ttl: .seconds(ttl))
            // Two clocks that differ by 4 percent each.
            #expect(times.delay * 0.96 > (times.ttl + times.grace) * 1.04)
            #expect(times.delay > times.ttl + times.grace + .seconds(1) && times.delay <= .seconds(60))
        }
    }
}
