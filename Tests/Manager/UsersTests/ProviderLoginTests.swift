import HTTP
import Model
import Platform
import Store
import Synchronization
import TestSupport
import Testing

@testable import ManagerTestSupport

@Suite(.timeLimit(.minutes(15))) struct ProviderLoginTests {
    private let world: LoginWorld

    init() async throws {
        world = try await LoginWorld()
        let settings = #""Issuer": "https://id.test", "ClientID": "martlet", "ClientSecret": "s+""#
        try await configure(settings + #", "Rules": [{"Kind": "group", "Value": "ops", "Role": {"Name": "admin"}}]"#)
    }

    private func configure(_ members: String) async throws {
        let answer = try await world.call(.post, "/cluster/login-provider", "{\(members)}")
        try #require(answer.status == 200 && !answer.text.contains("s+"), "\(answer.text)")
    }

    private var roles: [String] {
        world.cluster.snapshot.all(AccessToken.self).map { "\($0.holder): \($0.roles ?? [])" }
    }

    @Test func personNeedsARuleAndLosesTheSessionWithIt() async throws {
        #expect(
            try await world.logInAtProvider(changes: #""groups": ["sales"]"#).text.contains(
                "no rule admits jane@example.com"))
        #expect(roles.isEmpty)
        let session = try await world.logInAtProvider().member("Secret")
        #expect(roles == ["user jane@example.com: [admin]"])
        try await configure(#""Rules": [{"Kind": "domain", "Value": "Example.com", "Role": {"Name": "viewer"}}]"#)
        #expect(roles == ["user jane@example.com: [viewer]"])
        #expect(try await world.isOpen(session))
        try await configure(#""Rules": [{"Kind": "domain", "Value": "ample.com", "Role": {"Name": "viewer"}}]"#)
        #expect(try await !world.isOpen(session))
    }

    @Test func loginWithoutTheGroupEndsTheEarlierSessions() async throws {
        let session = try await world.logInAtProvider().member("Secret")
        #expect(try await world.logInAtProvider(changes: #""groups": []"#).status == 403)
        #expect(try await !world.isOpen(session))
    }

    @Test func answerForAnotherBrowserIsRefused() async throws {
        #expect(
            try await world.logInAtProvider(secret: String(repeating: "t", count: 32)).text.contains("another browser"))
    }

    @Test func newKeyOfTheProviderWorksAtOnce() async throws {
        #expect(try await world.logInAtProvider().status == 200)
        world.provider.state.withLock { $0.signer = TestProvider(keyID: "two") }
        #expect(try await world.logInAtProvider().status == 200)
    }

    @Test func personKeepsTheAccountWithANewAddressAndNobodyElseGetsIt() async throws {
        _ = try await world.logInAtProvider()
        #expect(try await world.logInAtProvider(changes: #""sub": "2""#).text.contains("another account"))
        #expect(try await world.logInAtProvider(changes: #""email": "j@example.com""#).status == 200)
        #expect(roles == ["user j@example.com: [admin]"])
    }

    @Test func disabledPersonStaysOut() async throws {
        _ = try await world.logInAtProvider()
        #expect(try await world.call(.post, "/cluster/users/jane@example.com", #"{"Disabled": true}"#).status == 200)
        for changes in [#""groups": []"#, ""] {
            #expect(try await world.logInAtProvider(changes: changes).status == 403)
        }
    }

    @Test(arguments: [
        (#"{"sub": "1", "email": "jane@example.com", "email_verified": true, "groups": ["ops"]}"#, 200),
        (#"{"sub": "2", "email": "jane@example.com", "email_verified": true, "groups": ["ops"]}"#, 403),
        (#"{"sub": "1", "email": "jane@example.com", "groups": ["ops"]}"#, 403),
    ])
    func missingClaimsComeFromTheUserInfoOfTheSamePerson(info: String, status: Int) async throws {
        world.provider.state.withLock { $0.userInfo = info }
        #expect(try await world.logInAtProvider(changes: #""email": null, "groups": null"#).status == status)
    }

    @Test(arguments: [("https://id.test/", "calls itself"), ("http://id.test", "not an HTTPS URL")])
    func issuerMustBeExactAndSecure(issuer: String, reason: String) async throws {
        #expect(
            try await world.call(.post, "/cluster/login-provider", #"{"Issuer": "\#(issuer)"}"#).text.contains(reason))
    }

    @Test func removalOfTheProviderRemovesItsUsersOnly() async throws {
        _ = try await (world.logInAtProvider(), world.addJane())
        #expect(try await world.call(.delete, "/cluster/login-provider").status == 204)
        #expect(roles == ["user jane: [viewer]"])
    }
}
