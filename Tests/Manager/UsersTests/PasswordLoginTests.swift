import Foundation
import HTTP
import Logins
import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Users

@Suite(.timeLimit(.minutes(15))) struct PasswordLoginTests {
    private let world: LoginWorld
    private let right = ["Name": "jane", "Password": "first password"]

    init() async throws { world = try await LoginWorld() }

    @Test func invitationWorksOnceAndForSevenDays() async throws {
        let form = ["Invitation": try await world.invite(), "Password": "first password"]
        #expect(
            try await world.step(
                "accept", ["Invitation": form["Invitation", default: ""] + "0", "Password": "first password"]
            ).status == 403)
        #expect(try await world.step("password", ["Name": "jane", "Password": ""]).status == 403)
        #expect(try await [world.step("accept", form).status, world.step("accept", form).status] == [200, 403])
        let second = try await world.invite("/cluster/users/jane", #"{"Reset": true}"#)
        world.clock.advance(by: UserLimits.invitation)
        #expect(try await world.step("invitation", ["Invitation": second]).status == 403)
    }

    @Test func sessionEndsAfterTwelveHours() async throws {
        let session = try await world.addJane().secret
        world.clock.advance(by: .seconds(12 * 3600 - 1))
        #expect(try await world.isOpen(session))
        world.clock.advance(by: .seconds(1))
        #expect(try await !world.isOpen(session))
    }

    @Test(arguments: [#"{"Reset": true}"#, #"{"Disabled": true}"#, nil])
    func resetDisablingAndRemovalEndSessionsAndLogins(change: String?) async throws {
        let session = try await world.addJane().secret
        #expect(
            try await world.call(change == nil ? .delete : .post, "/cluster/users/jane", change ?? "").status == 200)
        #expect(try await !world.isOpen(session))
        #expect(try await world.step("password", right).status == 403)
    }

    @Test func strangersCannotLockOutAKnownBrowser() async throws {
        let browser = try #require(try await world.addJane().browser)
        var statuses: [Int] = []
        for number in 0..<12 {
            statuses.append(
                try await world.step("password", ["Name": "jane", "Password": "guess"], from: "198.51.100.\(number)")
                    .status)
        }
        #expect(statuses == Array(repeating: 403, count: 10) + [429, 429])
        #expect(try await world.step("password", right).status == 429)
        // The first answer may be lost, so the secret works again.
        for _ in 1...2 {
            #expect(try await world.step("password", right.merging(["Browser": browser]) { $1 }).status == 200)
        }
        world.clock.advance(by: .seconds(60))
        #expect(try await world.step("password", right).status == 200)
    }

    @Test func oneAddressCannotTryManyAccounts() async throws {
        for number in 0..<20 {
            #expect(try await world.step("password", ["Name": "n\(number)", "Password": "guess"]).status == 403)
        }
        #expect(try await world.step("password", ["Name": "other", "Password": "guess"]).status == 429)
        #expect(
            try await world.step("password", ["Name": "other", "Password": "guess"], from: "198.51.100.2").status == 403
        )
    }

    @Test func secondFactorIsNeededOnceAddedAndEachCodeWorksOnce() async throws {
        let (session, key) = (try await world.addJane().secret, randomBytes(OneTimeCode.keyBytes))
        let other = try await world.step("password", right).member("Secret")
        let code = { OneTimeCode.code(key: key, step: world.clock.wall.seconds / 30) }
        let form = ["Password": "first password", "Key": Data(key).base64EncodedString(), "Code": code()]
        for wrong in [["Password": "guess"], ["Code": "1"]] {
            #expect(try await world.step("change-account", form.merging(wrong) { $1 }, session: session).status >= 400)
        }
        #expect(try await world.step("change-account", form, session: session).status == 204)
        #expect(try await [world.isOpen(session), world.isOpen(other)] == [true, false])
        #expect(try await world.step("password", right).member("reason") == "code-required")
        world.clock.advance(by: .seconds(30))
        let full = right.merging(["Code": code()]) { $1 }
        #expect(try await world.step("password", full.merging(["Password": "guess"]) { $1 }).member("reason") == nil)
        #expect(try await [world.step("password", full).status, world.step("password", full).status] == [200, 403])
    }

    @Test func terminalCodeNeedsItsSecretAndItsSessionCannotMakeAnother() async throws {
        let session = try await world.addJane().secret
        let code = { (session: String?) in
            try await world.step("code", ["Challenge": AccessToken.hash(of: "mine")], session: session).member("Code")
        }
        let stolen = try #require(try await code(session))
        for secret in ["other", "mine"] {
            #expect(try await world.step("terminal", ["Code": stolen, "Secret": secret]).status == 403)
        }
        let late = try #require(try await code(session))
        world.clock.advance(by: .seconds(300))
        #expect(try await world.step("terminal", ["Code": late, "Secret": "mine"]).status == 403)
        let fresh = try #require(try await code(session))
        let terminal = try #require(
            try await world.step("terminal", ["Code": fresh, "Secret": "mine"]).member("Secret"))
        #expect(try await [code(terminal), code(nil)] == [nil, nil])
    }

    @Test func userIsNoTokenInTheListsOfTokens() async throws {
        _ = try await world.addJane()
        #expect(try await world.call(.get, "/tokens").text.trimmed == "[]")
        #expect(try await world.call(.delete, "/tokens/user:jane").status == 404)
        #expect(!world.cluster.snapshot.hasProgramTokens)
    }

    @Test(arguments: [
        #""Name": "Jane", "Role": {"Name": "admin"}"#, #""Name": "a@b.test", "Role": {"Name": "admin"}"#,
        #""Name": "jane""#,
        #""Name": "jane", "Role": {"Name": "admin", "Stacks": ["shop"]}"#,
        #""Name": "jane", "Role": {"Name": "deployer", "Stacks": []}"#,
        #""Name": "jane", "Role": {"Name": "viewer"}, "Groups": ["a\nb"]"#,
        #""Name": "jane", "Role": {"Name": "viewer"}, "Email": "a b@c""#,
    ])
    func wrongUserIsRefused(members: String) async throws {
        #expect(try await world.call(.post, "/cluster/users", "{\(members)}").status == 400)
    }
}
