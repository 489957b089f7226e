import APIClient
import Platform

/// The checks of an ID token (OpenID Connect Core 1.0, 3.1.3.7). Pure.
struct IDToken {
    private enum Limits {
        static let bytes = 256 << 10
        /// The difference between the clocks of the provider and the leader that is accepted, in seconds.
        static let skew = 60.0
        /// The token is issued for the request that fetches it.
        static let age = 600.0
        static let subjectBytes = 255
    }

    /// Google's tokens may name this issuer without its scheme.
    static let google = "https://accounts.google.com"

    let issuer: String
    let clientID: String
    let nonce: String

    /// The claims of a token that passes all checks.
    ///
    /// - Parameter keys: the provider's JSON Web Key Set.
    func claims(in token: String, keys: JSONValue, at now: Timestamp) throws(OpenIDError) -> JSONValue {
        let claims = try Self.signedContent(of: token, keys: keys)
        let named = claims["iss"]?.text ?? ""
        guard named.hasSameBytes(as: issuer) || issuer == Self.google && "https://" + named == issuer else {
            throw Self.refusal("is from the issuer '\(OpenIDError.shown(named))'")
        }
        let audiences = claims["aud"].map { $0.array ?? [$0] } ?? []
        // A token that names other clients too must have been issued to this one.
        let party = claims["azp"] ?? (audiences.count == 1 ? audiences[0] : .null)
        guard audiences.contains(.string(clientID)), party == .string(clientID) else {
            throw Self.refusal("is for another client")
        }
        try Self.checkTimes(of: claims, at: Double(now.seconds))
        guard claims["nonce"]?.text == nonce else { throw Self.refusal("belongs to another login") }
        guard (1...Limits.subjectBytes).contains(claims["sub"]?.text?.utf8.count ?? 0) else {
            throw Self.refusal("names no subject")
        }
        return claims
    }

    /// The claims of a token that one of the keys has signed.
    static func signedContent(of token: String, keys: JSONValue) throws(OpenIDError) -> JSONValue {
        let texts = token.utf8.count > Limits.bytes ? [] : token.split(byte: ".", omittingEmptySubsequences: false)
        let parts = texts.compactMap { Base64URL.bytes(String($0)) }
        guard texts.count == 3, parts.count == 3, let header = try? JSON.decode(JSONValue.self, from: parts[0]),
            let claims = try? JSON.decode(JSONValue.self, from: parts[1]), header["crit"] == nil
        else { throw refusal("is not a signed JSON Web Token") }
        guard let algorithm = WebKey.Algorithm(rawValue: header["alg"]?.text ?? "") else {
            throw refusal(
                "is signed with '\(OpenIDError.shown(header["alg"]?.text))'. Set the provider to one of "
                    + WebKey.Algorithm.allCases.map(\.rawValue).joined(separator: ", "))
        }
        let named = (keys["keys"]?.array ?? []).filter { header["kid"] == nil || $0["kid"] == header["kid"] }
        let message = Array("\(texts[0]).\(texts[1])".utf8)
        guard named.contains(where: { WebKey($0, for: algorithm)?.verifies(parts[2], of: message) == true }) else {
            throw refusal("is not signed by any of the provider's keys")
        }
        return claims
    }

    private static func checkTimes(of claims: JSONValue, at now: Double) throws(OpenIDError) {
        func seconds(_ name: String) -> Double? {
            if case .number(let number) = claims[name] { number } else { claims[name]?.integer.map { Double($0) } }
        }
        let advice = "Check the clocks of the provider and the managers"
        guard let end = seconds("exp"), now < end + Limits.skew, let start = seconds("iat"), now < start + Limits.age
        else { throw refusal("has expired. \(advice)") }
        guard max(start, seconds("nbf") ?? start) <= now + Limits.skew else {
            throw refusal("is not valid yet. \(advice)")
        }
    }

    private static func refusal(_ reason: String) -> OpenIDError { OpenIDError("the provider's ID token \(reason)") }
}
