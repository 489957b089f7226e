import APIClient
import Platform
import TestSupport
import Testing

@testable import Logins

@Suite struct IDTokenTests {
    private let provider = TestProvider()
    private let now = Timestamp(seconds: 1_700_000_000)

    /// Why the token is refused; nil if it is accepted.
    private func refusal(_ token: String, keys: String? = nil, issuer: String = TestProvider.issuer) -> String? {
        do {
            let keys = try JSON.decode(JSONValue.self, from: Array((keys ?? provider.keys).utf8))
            let claims = try IDToken(issuer: issuer, clientID: "martlet", nonce: "n").claims(
                in: token, keys: keys, at: now)
            _ = try ProviderIdentity(claims, issuer: issuer, groupsClaim: "groups")
            return nil
        } catch { return "\(error)" }
    }

    @Test(arguments: [
        "", #""aud": ["martlet"]"#, #""aud": ["martlet", "api"], "azp": "martlet""#, #""exp": 1699999970.5"#,
        #""nbf": 1700000030"#,
        #""email_verified": "true""#, #""email_verified": null, "xms_edov": true"#, #""groups": null"#,
        #""groups": "ops""#,
    ])
    func usualTokensAreAccepted(changes: String) throws {
        #expect(refusal(try provider.token(at: now, nonce: "n", changes: changes)) == nil)
    }

    @Test(arguments: [
        (#""iss": "https://id.test/""#, "from the issuer"), (#""iss": null"#, "from the issuer"),
        (#""iss": "id.test""#, "from the issuer"),
        (#""aud": "other""#, "another client"), (#""aud": null"#, "another client"),
        (#""aud": ["martlet", "api"]"#, "another client"),
        (#""azp": "other""#, "another client"), (#""aud": "other", "azp": "martlet""#, "another client"),
        (#""exp": 1699999900"#, "has expired"), (#""exp": null"#, "has expired"), (#""exp": "never""#, "has expired"),
        (#""iat": 1699999000"#, "has expired"), (#""iat": null"#, "has expired"),
        (#""iat": 1700000100"#, "not valid yet"),
        (#""nbf": 1700000100"#, "not valid yet"), (#""nonce": "m""#, "another login"),
        (#""nonce": null"#, "another login"),
        (#""sub": """#, "no subject"), (#""email": null"#, "no email address"),
        (#""email": "a@example.com@evil.test""#, "no email address"),
        (#""email": "jane@exampl\u0435.com""#, "no email address"), (#""email_verified": false"#, "not verified"),
        (#""email_verified": null"#, "not verified"), (#""email_verified": false, "xms_edov": true"#, "not verified"),
        (#""_claim_names": {"groups": "src1"}"#, "more groups than"),
    ])
    func eachWrongClaimIsRefused(changes: String, reason: String) throws {
        #expect(refusal(try provider.token(at: now, nonce: "n", changes: changes))?.contains(reason) == true)
    }

    @Test(arguments: [
        (#""alg": "none""#, "is signed with 'none'"), (#""alg": "HS256""#, "is signed with 'HS256'"),
        (#""alg": "RS256""#, "not signed by"),
        (#""kid": "two""#, "not signed by"), (#""crit": ["b64"]"#, "not a signed"),
    ])
    func eachWrongHeaderIsRefused(header: String, reason: String) throws {
        #expect(refusal(try provider.token(at: now, nonce: "n", header: header))?.contains(reason) == true)
    }

    @Test func signatureOfAnotherKeyOrOfOtherClaimsIsRefused() throws {
        let own = try provider.token(at: now, nonce: "n").split(separator: ".")
        let other = try provider.token(at: now, nonce: "n", changes: #""sub": "2""#).split(separator: ".")
        for token in [
            try TestProvider().token(at: now, nonce: "n"), "\(own[0]).\(other[1]).\(own[2])", "\(own[0]).\(own[1]).",
        ] {
            #expect(refusal(token)?.contains("not signed by") == true)
        }
        let forEncryption = provider.keys.replacing(#""kty""#, with: #""use": "enc", "kty""#)
        #expect(refusal(own.joined(separator: "."), keys: forEncryption)?.contains("not signed by") == true)
    }

    @Test(arguments: [(2048, "256", true), (3072, "512", true), (1024, "256", false)])
    func rsaKeyOfOpenSSLNeeds2048Bits(bits: Int, digest: String, isAccepted: Bool) async throws {
        let directory = try TemporaryDirectory("rsa")
        let loop = try EventLoop(name: "rsa")
        defer { loop.stop() }
        let parts = try provider.token(at: now, nonce: "n", header: #""alg": "RS\#(digest)", "kid": null"#).split(
            separator: ".")
        let script = """
            openssl genrsa -out "$0" \(bits) && openssl rsa -in "$0" -noout -modulus | cut -d= -f2 &&
            printf %s "$1" | openssl dgst -sha\(digest) -sign "$0" -hex | cut -d' ' -f2
            """
        let output = try await ChildProcess.run(
            .init("sh", ["-c", script, directory.file("key"), "\(parts[0]).\(parts[1])"]), timeout: .seconds(600),
            loop: loop)
        let lines = output.stdoutText.trimmed.lines.map { Base64URL.text(Digest.bytes(hex: String($0)) ?? []) }
        try #require(lines.count == 2)
        let keys = #"{"keys": [{"kty": "RSA", "n": "\#(lines[0])", "e": "AQAB"}]}"#
        #expect((refusal("\(parts[0]).\(parts[1]).\(lines[1])", keys: keys) == nil) == isAccepted)
    }

    @Test func googleSpeaksOnlyForHostedDomains() throws {
        let claims = #"{"sub": "1", "email": "jane@example.com", "email_verified": true"#
        let domains = try ["}", #", "hd": "example.com"}"#].map { rest in
            try ProviderIdentity(
                JSON.decode(JSONValue.self, from: Array((claims + rest).utf8)), issuer: IDToken.google,
                groupsClaim: "groups"
            ).domain
        }
        #expect(domains == [nil, "example.com"])
        let token = try provider.token(at: now, nonce: "n", changes: #""iss": "accounts.google.com""#)
        #expect(refusal(token, issuer: IDToken.google) == nil)
    }

    @Test func damagedTokensAndKeysNeverGiveOtherClaims() async throws {
        let token = try provider.token(at: now, nonce: "n")
        let signed = token.split(separator: ".").prefix(2)
        let spice = [".", "=", "\"", "null", "[", "é"].map { Array($0.utf8) }
        #expect(refusal(token) == nil)
        // The signature lets almost no damaged token pass. A message counts as accepted if it is read up to that check.
        let unsigned = "is not signed by any"
        try await Mutator([Array(token.utf8)], spice: spice, seed: 57).feed(atLeast: 2_000) { [self] bytes, _ in
            let text = String(decoding: bytes, as: UTF8.self)
            let reason = refusal(text)
            #expect(reason != nil || text.split(separator: ".").prefix(2) == signed)
            return reason?.contains(unsigned) ?? true
        }
        try await Mutator([Array(TestProvider().keys.utf8)], spice: spice, seed: 57).feed(atLeast: 2_000) {
            [self] bytes, _ in
            let reason = refusal(token, keys: String(decoding: bytes, as: UTF8.self))
            #expect(reason != nil)
            return reason?.contains(unsigned) ?? true
        }
    }
}
