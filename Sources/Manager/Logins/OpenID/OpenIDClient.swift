import APIClient
package import Curl
import FoundationEssentials
import HTTP
package import Model
package import Platform

/// The relying party of OpenID Connect's code flow with PKCE (OpenID Connect Core 1.0, 3.1; RFC 7636).
///
/// It keeps nothing between the two halves of a login. State, nonce and verifier follow from a secret that the browser keeps.
package struct OpenIDClient: Sendable {
    /// Sends a request. The second argument holds further roots to trust, in PEM.
    package typealias Send = @Sendable (TransferRequest, _ roots: String?) async throws -> TransferResponse

    /// What the provider's discovery document says.
    package struct Endpoints: Sendable {
        let authorization: WebAddress
        let token: WebAddress
        let keys: WebAddress
        let userInfo: WebAddress?
        /// Whether the client's secret goes into the body, because the provider does not take it in a header.
        let postsSecret: Bool
        package let scopes: [String]
    }

    private enum Limits {
        static let time: Duration = .seconds(15)
        static let answerBytes = 1 << 20
    }

    private let settings: LoginProvider.Settings
    private let redirectURI: String
    private let send: Send

    private var issuer: String { settings.issuer ?? "" }
    private var clientID: String { settings.clientID ?? "" }

    package init(_ settings: LoginProvider.Settings, redirectURI: String, send: @escaping Send) {
        self.settings = settings
        self.redirectURI = redirectURI
        self.send = send
    }

    /// Reads the discovery document (OpenID Connect Discovery 1.0, 4).
    package func endpoints() async throws -> Endpoints {
        let base = issuer.hasSuffix("/") ? String(issuer.dropLast()) : issuer
        let document = try await fetch(
            TransferRequest(address: try Self.secure(base + "/.well-known/openid-configuration")))
        guard let named = document["issuer"]?.text, named.hasSameBytes(as: issuer) else {
            let named = OpenIDError.shown(document["issuer"]?.text)
            throw OpenIDError(
                "the provider calls itself '\(named)', not '\(issuer)'. "
                    + (named.contains(byte: "{")
                        ? "Name the ID of your tenant in the issuer" : "Use that as the issuer"))
        }
        let list = { (name: String) in document[name]?.array?.compactMap(\.text) }
        return Endpoints(
            authorization: try Self.secure(document["authorization_endpoint"]?.text),
            token: try Self.secure(document["token_endpoint"]?.text), keys: try Self.secure(document["jwks_uri"]?.text),
            userInfo: try? Self.secure(document["userinfo_endpoint"]?.text),
            postsSecret: list("token_endpoint_auth_methods_supported")?.contains("client_secret_basic") == false,
            scopes: list("scopes_supported") ?? [])
    }

    /// The address at which the browser with this secret logs in.
    package func authorizationURL(at endpoints: Endpoints, secret: String) -> String {
        let query = HTTPQuery.encode([
            ("response_type", "code"), ("client_id", clientID), ("redirect_uri", redirectURI),
            ("scope", (["openid", "email", "profile"] + (settings.scopes ?? [])).joined(separator: " ")),
            ("state", derive("state", from: secret)), ("nonce", derive("nonce", from: secret)),
            ("code_challenge", Base64URL.text(Digest.sha256(derive("verifier", from: secret)))),
            ("code_challenge_method", "S256"),
        ])
        let base = endpoints.authorization.text
        return base + (base.contains(byte: "?") ? "&" : "?") + query
    }

    /// Exchanges the code with which the browser has returned. The keys are fetched for each login, so a rotation needs no waiting.
    package func identity(
        code: String, state: String, secret: String, at endpoints: Endpoints, now: @Sendable () -> Timestamp
    ) async throws -> ProviderIdentity {
        guard state == derive("state", from: secret) else {
            throw OpenIDError("this login was started in another browser or tab. Log in again")
        }
        let tokens = try await fetch(tokenRequest(code: code, secret: secret, endpoints))
        let keys = try await fetch(TransferRequest(address: endpoints.keys))
        var claims = try IDToken(issuer: issuer, clientID: clientID, nonce: derive("nonce", from: secret))
            .claims(in: tokens["id_token"]?.text ?? "", keys: keys, at: now())
        let groups = settings.groupsClaim ?? "groups"
        let lacksGroups = claims[groups] == nil && settings.rules?.contains { $0.kind == .group } == true
        if claims["email"] == nil || lacksGroups, let address = endpoints.userInfo,
            let access = tokens["access_token"]?.text, access.utf8.allSatisfy({ (0x21...0x7E).contains($0) })
        {
            var request = TransferRequest(address: address)
            request.headers = [("Authorization", "Bearer \(access)")]
            let more = try await fetch(request)
            guard more["sub"] == claims["sub"] else {
                throw OpenIDError("the provider's user info is about another person")
            }
            // An address and the word that it is verified must come from the same answer.
            for name in [groups] + (claims["email"] == nil ? ["email", "email_verified"] : []) {
                if name != groups || claims[name] == nil { claims = claims.setting(name, more[name] ?? .null) }
            }
        }
        return try ProviderIdentity(claims, issuer: issuer, groupsClaim: groups)
    }

    private func tokenRequest(code: String, secret: String, _ endpoints: Endpoints) -> TransferRequest {
        var form: [(String, String?)] = [
            ("grant_type", "authorization_code"), ("code", code), ("redirect_uri", redirectURI),
            ("code_verifier", derive("verifier", from: secret)),
        ]
        var request = TransferRequest(method: .post, address: endpoints.token)
        request.headers = [("Content-Type", "application/x-www-form-urlencoded")]
        if let password = settings.clientSecret, !endpoints.postsSecret {
            let pair = "\(PercentCoding.encode(clientID)):\(PercentCoding.encode(password))"
            request.headers.append(("Authorization", "Basic " + Data(pair.utf8).base64EncodedString()))
        } else {
            form += [("client_id", clientID)] + (settings.clientSecret.map { [("client_secret", $0)] } ?? [])
        }
        request.body = .bytes(Array(HTTPQuery.encode(form).utf8))
        request.isRepeatable = false
        return request
    }

    private func derive(_ purpose: String, from secret: String) -> String {
        Base64URL.text(Digest.hmacSHA256(key: Array(secret.utf8), message: Array("\(purpose) \(issuer)".utf8)))
    }

    private func fetch(_ given: TransferRequest) async throws -> JSONValue {
        var request = given
        request.headers.append(("Accept", "application/json"))
        request.timeout = Limits.time
        request.limit = Limits.answerBytes
        let response: TransferResponse
        do { response = try await send(request, settings.roots) } catch let error as TransferError {
            let advice = error.reason == .untrusted ? ". Give its root certificate with --ca" : ""
            throw OpenIDError("the leader cannot reach the provider at \(request.address.authority): \(error)\(advice)")
        }
        let answer = try? JSON.decode(JSONValue.self, from: response.body)
        guard response.isSuccess, let answer else {
            let reason = [answer?["error"], answer?["error_description"]].compactMap { $0?.text }.joined(
                separator: ": ")
            throw OpenIDError(
                "\(request.address) responds with status \(response.status)"
                    + (answer == nil ? " and no JSON" : " (\(OpenIDError.shown(reason)))"))
        }
        return answer
    }

    private static func secure(_ text: String?) throws(OpenIDError) -> WebAddress {
        guard let address = text.flatMap({ WebAddress($0) }), address.scheme == "https" else {
            throw OpenIDError("the provider's address '\(OpenIDError.shown(text))' is not an HTTPS URL")
        }
        return address
    }
}
