import Model
import Platform
import Testing

@testable import Agent

@Suite struct IdentityScheduleTests {
    @Test func requestIsRepeatedUntilATokenArrivesAndThenAtTheRenewalAge() {
        var schedule = IdentitySchedule()
        #expect(schedule.nextRequest(for: [], at: .zero) == ([], nil))
        #expect(schedule.nextRequest(for: ["a"], at: .zero) == (["a"], .seconds(5)))
        #expect(schedule.nextRequest(for: ["a"], at: .seconds(1)) == ([], .seconds(4)))
        #expect(schedule.nextRequest(for: ["a"], at: .seconds(5)).taskIDs == ["a"])
        schedule.noteToken(of: "a", at: .seconds(5))
        #expect(schedule.nextRequest(for: ["a"], at: .seconds(5)) == ([], TaskIdentity.renewalAge))
        #expect(schedule.nextRequest(for: ["a"], at: .seconds(5) + TaskIdentity.renewalAge).taskIDs == ["a"])
    }

    @Test func lateResponseDoesNotCancelARenewal() {
        var schedule = IdentitySchedule()
        _ = schedule.nextRequest(for: ["a"], at: .zero)
        schedule.renewAll()
        schedule.noteToken(of: "a", at: .zero)
        #expect(schedule.nextRequest(for: ["a"], at: .zero).taskIDs == ["a"])
    }

    @Test func manyTasksAreRequestedInBatches() {
        var schedule = IdentitySchedule()
        let ids = (100..<140).map { "t\($0)" }
        #expect(schedule.nextRequest(for: ids, at: .zero) == (Array(ids.prefix(32)), .zero))
        #expect(schedule.nextRequest(for: ids, at: .zero) == (Array(ids.suffix(8)), .seconds(5)))
    }

    @Test func taskWaitsForItsFirstToken() {
        var (files, task) = (HeldFiles(), makeTask("true"))
        task.spec.adoptIdentity(from: [Label.identity.name: "vault"])
        files.keep([])
        #expect(files.supply(of: task) == .awaited)
        files.identityTokens[task.id] = "token"
        files.keep([])
        #expect(files.supply(of: task) == .complete)
        #expect(files.files(of: task).map(\.content.bytes) == [Array("token".utf8)])
    }
}
