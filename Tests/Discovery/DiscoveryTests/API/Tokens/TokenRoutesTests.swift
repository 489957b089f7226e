import HTTP
import Model
import Platform
import Store
import Synchronization
import Testing

@testable import Discovery

/// `/v1/acl/...` over the cluster's tokens.
@Suite(.timeLimit(.minutes(15))) struct TokenRoutesTests {
    private static let rules: [AccessPolicy.Rule] = [
        .init(kind: .key, access: .write, prefix: "app/"), .init(kind: .service, access: .read),
        .init(kind: .volume, access: .read),
    ]

    private func member() async throws -> LoneMember {
        let member = try LoneMember()
        try await member.put(
            AccessToken(
                id: "abc", createdAt: .init(seconds: 1), name: "ci", hash: AccessToken.hash(of: "secret"),
                policy: AccessPolicy(rules: Self.rules)))
        return member
    }

    @Test func tokensAndTheirPoliciesAreShown() async throws {
        let member = try await member()
        let all = try await member.ask(.get, "/v1/acl/tokens")
        #expect(
            all.text.hasPrefix(
                #"[{"AccessorID":"abc","Description":"ci","Policies":[{"ID":"abc","Name":"ci"}],"Local":false"#))
        #expect(!all.text.contains("SecretID"))
        let own = try await member.ask(.get, "/v1/acl/token/self?token=mt-abc-secret")
        #expect(own.text.contains(#""SecretID":"mt-abc-secret""#))
        #expect(try await member.ask(.get, "/v1/acl/token/abc").text.contains(#""SecretID":"<hidden>""#))
        let policy = try await member.ask(.get, "/v1/acl/policy/name/ci")
        #expect(
            policy.text.contains(
                #""Rules":"key_prefix \"app/\" { policy = \"write\" }\u000aservice_prefix \"\" { policy = \"read\" }"#))
        #expect(policy.text.contains("# read of volume"))
        for path in ["token/none", "policy/none", "policy/name/none", "role/none"] {
            #expect(try await member.ask(.get, "/v1/acl/\(path)").status == 404, "\(path)")
        }
        #expect(try await member.ask(.get, "/v1/acl/token/self").status == 403)
    }

    @Test func rulesForSingleServicesAreAccepted() async throws {
        let member = try await member()
        let policy = #"{"Name":"web","Rules":"service \"web\" { policy = \"write\" }"}"#
        #expect(try await member.ask(.put, "/v1/acl/policy", policy).status == 200)
    }

    @Test func aNewTokenHasThePoliciesThatItNames() async throws {
        let member = try await member()
        let made = try await member.ask(
            .put, "/v1/acl/token", #"{"Description":"for Vault!","Policies":[{"Name":"ci"}],"ExpirationTTL":"1h"}"#)
        let token = try #require(member.store.snapshot.all(AccessToken.self).first { $0.id != "abc" }, "\(made.text)")
        #expect(token.policy.rules == Self.rules && token.tokenName.hasPrefix("for-Vault-"))
        #expect(token.expiresAt.map { $0 - token.createdAt } == .seconds(3_600))
        let secret = try #require(made.text.firstMatch(of: #/"SecretID":"([^"]+)"/#)).output.1
        #expect(
            AccessToken.parts(of: String(secret)).map { token.isProved(by: $0.secret, now: token.createdAt) } == true)
        for body in [
            #"{"SecretID":"mine"}"#, #"{"ServiceIdentities":[{"ServiceName":"web"}]}"#, #"{"ExpirationTTL":"soon"}"#,
        ] {
            #expect(try await [400, 501].contains(member.ask(.put, "/v1/acl/token", body).status), "\(body)")
        }
    }

    /// Clients know refusals by them: consul-k8s takes a policy for an existing one with status 500 only.
    @Test func refusalsHaveConsulsStatusAndWords() async throws {
        let member = try await member()
        for kind in ["policy", "role"] {
            #expect(try await member.ask(.put, "/v1/acl/\(kind)", #"{"Name":"ops"}"#).status == 200)
        }
        for (path, body, words) in [
            ("token", #"{"Policies":[{"Name":"none"}]}"#, #"No such ACL policy with name "none""#),
            ("token", #"{"Policies":[{"ID":"p1"}]}"#, #"No such ACL policy with ID "p1""#),
            ("token", #"{"Roles":[{"Name":"none"}]}"#, #"No such ACL role with name "none""#),
            ("token/abc", #"{"SecretID":"mine"}"#, "Changing a token's SecretID is not permitted"),
            ("token/abc", #"{"ExpirationTTL":"1h"}"#, "Cannot change expiration time of abc"),
            ("policy", #"{"Name":"ops"}"#, #"Invalid Policy: A Policy with Name "ops" already exists"#),
            ("policy", #"{"Name":"a b"}"#, "Invalid Policy: invalid Name. Only alphanumeric characters"),
            ("role", #"{"Name":"ops"}"#, #"Invalid Role: A Role with Name "ops" already exists"#),
            ("role", "{}", "Invalid Role: no Name is set"),
        ] {
            let answer = try await member.ask(.put, "/v1/acl/\(path)", body)
            #expect(answer.status == 500 && answer.text.hasPrefix(words), "\(answer.text)")
        }
    }

    /// The policy of the only token that was made by the API.
    private func rights(_ member: LoneMember) -> [AccessPolicy.Rule]? {
        member.store.snapshot.all(AccessToken.self).first { $0.id != "abc" }?.policy.rules
    }

    @Test func tokensFollowTheirPoliciesAndRoles() async throws {
        let member = try await member()
        func put(_ path: String, _ body: String) async throws {
            let answer = try await member.ask(.put, "/v1/acl/\(path)", body)
            #expect(answer.status == 200, "\(path): \(answer.text)")
        }
        func policy(_ name: String, _ prefix: String) -> String {
            #"{"Name":"\#(name)","Rules":"key_prefix \"\#(prefix)\" { policy = \"read\" }"}"#
        }
        try await put("policy", policy("a", "a/"))
        try await put("policy", policy("b", "b/"))
        try await put("role", #"{"Name":"both","Policies":[{"Name":"a"},{"Name":"b"}]}"#)
        try await put("token", #"{"Policies":[{"Name":"a"}],"Roles":[{"Name":"both"}]}"#)
        let (a, b) = (
            AccessPolicy.Rule(kind: .key, access: .read, prefix: "a/"),
            AccessPolicy.Rule(kind: .key, access: .read, prefix: "b/")
        )
        #expect(rights(member) == [a, b])
        let ids = member.store.snapshot.all(SharedPolicy.self).reduce(into: [:]) { $0[$1.policyName] = $1.id }
        let shown = try await member.ask(.get, "/v1/acl/tokens?policy=\(ids["a"] ?? "")").text
        #expect(shown.contains(#""Roles":[{"ID":""#) && shown.contains(#""Name":"both""#) && !shown.contains("abc"))
        try await put("policy/\(ids["b"] ?? "")", policy("b", "new/"))
        #expect(rights(member) == [a, .init(kind: .key, access: .read, prefix: "new/")])
        #expect(try await member.ask(.delete, "/v1/acl/policy/\(ids["a"] ?? "")").text == "true")
        #expect(rights(member) == [.init(kind: .key, access: .read, prefix: "new/")])
        let role = try #require(member.store.snapshot.all(AccessRole.self).first)
        #expect(role.policies == [ids["b"]])
        #expect(try await member.ask(.delete, "/v1/acl/role/\(role.id)").text == "true")
        #expect(rights(member) == [])
    }

    @Test func tokensAreChangedCopiedAndRemoved() async throws {
        let member = try await member()
        let body =
            #"{"AccessorID":"abc","SecretID":"<hidden>","Description":"x","Policies":[{"ID":"abc"},{"Name":"global-management"}]}"#
        #expect(try await member.ask(.put, "/v1/acl/token/abc", body).status == 200)
        let whole = Self.rules + [.init(kind: .any, access: .admin)]
        #expect(member.store.snapshot.get(AccessToken.self, "abc")?.policy.rules == whole)
        #expect(try await member.ask(.put, "/v1/acl/token/abc/clone", #"{"Description":"copy"}"#).status == 200)
        #expect(rights(member) == whole)
        #expect(try await member.ask(.delete, "/v1/acl/token/abc").text == "true")
        #expect(member.store.snapshot.get(TokenGrant.self, "abc") == nil)
        #expect(try await member.ask(.put, "/v1/acl/policy/name/global-management", "{}").status == 500)
        #expect(try await member.ask(.put, "/v1/acl/auth-method", "{}").status == 501)
    }
}
