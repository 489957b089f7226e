import Channels
import Model
import Platform
import Proxy
import Store
import Synchronization
import TestSupport
import Testing

@testable import ControlAPI
@testable import Dispatcher
@testable import ManagerTestSupport

@Suite(.timeLimit(.minutes(10))) struct SiteRenewalTests {
    private let day = Duration.seconds(86_400)

    @Test func certificateIsDueAfterTwoThirdsOrFromAnotherDirectory() {
        let issued = SiteCertificate.Issued(pem: [], directory: "a", notBefore: start, notAfter: start + day * 90)
        #expect(!RenewalPolicy.isDue(issued, from: "a", at: start + day * 59))
        #expect(RenewalPolicy.isDue(issued, from: "a", at: start + day * 60))
        #expect(RenewalPolicy.isDue(issued, from: "b", at: start))
    }

    @Test func wrongDNSRecordCausesThreeValidationsInTheFirstHour() {
        var (failure, attempts) = (SiteCertificate.Failure?.none, [Duration]())
        for _ in 0..<7 {
            let now = failure?.retryAt ?? start
            attempts.append(now - start)
            failure = RenewalPolicy.failure(ACMEError("no answer", .validation), after: failure, at: now)
        }
        #expect(attempts.count { $0 <= .seconds(3600) } == 3)
        #expect(attempts[6] - attempts[5] == day / 2)
    }

    @Test func outagesDoNotLengthenThePauseAfterAFailedCheck() {
        var failure: SiteCertificate.Failure?
        for _ in 0..<10 { failure = RenewalPolicy.failure(ACMEError("down"), after: failure, at: start) }
        failure = RenewalPolicy.failure(ACMEError("no answer", .validation), after: failure, at: start)
        #expect(failure?.retryAt == start + .seconds(300))
    }

    @Test func renewalFollowsTheWindowOfTheAuthorityWithinLimits() {
        var issued = SiteCertificate.Issued(pem: [], directory: "a", notBefore: start, notAfter: start + day * 90)
        let renewal = { [start, day] (issued: SiteCertificate.Issued, first: Int, last: Int) in
            RenewalPolicy.renewal(of: issued, in: (start + day * first)...(start + day * last), share: 0.5) - start
        }
        #expect(renewal(issued, 70, 72) == day * 71)
        #expect(renewal(issued, 200, 300) == day * 81)
        #expect(renewal(issued, -9, -8) == .seconds(7_200))
        issued.suggestedRenewal = start + day * 70
        #expect(renewal(issued, 70, 72) == day * 70)
        #expect(renewal(issued, 10, 12) == day * 11)
        #expect(!RenewalPolicy.isDue(issued, from: "a", at: start + day * 69))
    }

    @Test func retryAfterLengthensThePause() {
        #expect(RenewalPolicy.failure(ACMEError("busy"), after: nil, at: start).retryAt == start + .seconds(5))
        #expect(RenewalPolicy.failure(ACMEError("busy", retryAfter: day), after: nil, at: start).retryAt == start + day)
    }

    @Test func nothingIsOrderedUntilTheTermsOfThatDirectoryAreAccepted() throws {
        let host = try #require(RouteHost("shop.example.com"))
        var (accepted, moved) = (ProxySettings(), ProxySettings())
        #expect(RenewalPolicy.obstacle(to: host, accepted)?.contains("--accept-terms") == true)
        (accepted.acceptsTerms, moved.directory) = (true, "https://ca.test/directory")
        #expect(RenewalPolicy.obstacle(to: host, accepted) == nil)
        #expect(RenewalPolicy.obstacle(to: host, try accepted.updated(by: moved))?.contains("ca.test") == true)
    }

    @Test func loopRenewsACertificateAndKeepsItWithoutItsRouteUntilItExpires() async throws {
        let (cluster, host) = (try await TestCluster(), try #require(RouteHost("shop.test")))
        /// One round of a new leader.
        func round(_ wanted: [RouteHost], at time: Timestamp) async -> SiteCertificate.Issued? {
            cluster.time.setWall(by: time - cluster.time.wall)
            let changes = Signal()
            let rounds = Atomic(0)
            let proxies = CertificateLoop.Proxies(changes: changes) {
                changes.wake()
                if rounds.wrappingAdd(1, ordering: .relaxed).oldValue == 0 { return wanted }
                withUnsafeCurrentTask { $0?.cancel() }
                return nil
            } awaitState: { _ in
                true
            }
            let loop = CertificateLoop(
                store: cluster.store, proposer: cluster.proposer, clock: cluster.time, proxies: proxies,
                environment: nil)
            changes.wake()
            await Task { await loop.run() }.value
            return cluster.snapshot.get(SiteCertificate.self, host.text)?.issued
        }
        let first = try #require(await round([host], at: start))
        #expect(try SiteCredentials(pem: first.pem.bytes).covers("shop.test"))
        #expect(await round([host], at: first.renewal + .seconds(-1)) == first)
        let second = try #require(await round([host], at: first.renewal))
        #expect(second.notAfter > first.notAfter)
        #expect(await round([], at: second.notAfter) == second)
        #expect(await round([], at: second.notAfter + .seconds(1)) == nil)
    }
}
