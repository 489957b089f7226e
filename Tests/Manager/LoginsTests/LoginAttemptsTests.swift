import Testing

@testable import Logins

@Suite struct LoginAttemptsTests {
    private var attempts = LoginAttempts()

    @Test mutating func accountTakesTenFailuresAndThenOneAMinute() {
        for _ in 0..<10 { #expect(attempts.begin(in: [.account("a")], at: .zero) == nil) }
        #expect(attempts.begin(in: [.account("a")], at: .seconds(20)) == .seconds(40))
        #expect(attempts.begin(in: [.browser("known")], at: .seconds(20)) == nil)
        #expect(attempts.begin(in: [.account("a")], at: .seconds(60)) == nil)
    }

    @Test mutating func successesAreNotLimited() {
        for _ in 0..<100 {
            #expect(attempts.begin(in: [.account("a"), .strangers], at: .zero) == nil)
            attempts.forgive(in: [.account("a"), .strangers])
        }
    }

    @Test func addressesOfOneIPv6NetworkShareABucket() {
        #expect(LoginAttempts.Bucket.of(address: "2001:db8::1") == .of(address: "2001:db8::ffff:2"))
        #expect(LoginAttempts.Bucket.of(address: "2001:db8::1") != .of(address: "2001:db8:0:1::1"))
    }

    @Test mutating func floodFromManyAddressesGetsFewHashesAndLittleMemory() {
        var hashes = 0
        for number in 0..<36_000 {
            let buckets: [LoginAttempts.Bucket] = [
                .account("\(number)"), .of(address: "10.0.\(number / 256).\(number % 256)"), .strangers,
            ]
            if attempts.begin(in: buckets, at: .milliseconds(100 * number)) == nil { hashes += 1 }
        }
        #expect(hashes <= 30 + 3600 / 2)
        #expect(attempts.emptyAt.count < 100)
    }
}
