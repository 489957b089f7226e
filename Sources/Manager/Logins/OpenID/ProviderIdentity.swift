import APIClient
import Platform

/// A person as the provider's claims describe them.
package struct ProviderIdentity: Sendable, Equatable {
    private enum Limits {
        static let groups = 500
        static let groupBytes = 256
        static let emailBytes = 254
    }

    package let subject: String
    /// In lower case. The provider has verified it.
    package let email: String
    /// Nil if the provider does not speak for the domain of that address.
    package let domain: String?
    package let groups: [String]

    /// - Throws: `OpenIDError` without a verified mail address.
    init(_ claims: JSONValue, issuer: String, groupsClaim: String) throws(OpenIDError) {
        subject = claims["sub"]?.text ?? ""
        let given = claims["email"]?.text ?? ""
        guard Self.isEmail(given) else {
            throw OpenIDError("the provider has sent no email address. Allow the scope 'email' for this client")
        }
        email = given.lowercased()
        // Microsoft Entra has a claim of its own, and some providers send text.
        let verified = claims["email_verified"] ?? claims["xms_edov"] ?? .null
        guard [.bool(true), .string("true"), .string("1")].contains(verified) else {
            throw OpenIDError(
                "the provider has not verified the address \(email). Its claim email_verified, or xms_edov at Microsoft Entra, must be true"
            )
        }
        let own = email.cut(byte: "@").after.map(String.init)
        // Anybody who once could read mail at an address can keep a private Google account with it. Only a company's accounts have `hd`.
        domain = issuer == IDToken.google && claims["hd"] == nil ? nil : own
        guard claims["_claim_names"]?[groupsClaim] == nil else {
            throw OpenIDError(
                "\(email) has more groups than the provider sends. Have it send only the groups that are assigned to this client"
            )
        }
        let names = (claims[groupsClaim].map { $0.array ?? [$0] } ?? []).compactMap(\.text)
        guard names.count <= Limits.groups else { throw OpenIDError("\(email) has more than \(Limits.groups) groups") }
        groups = Set(names.filter(Self.isGroup)).sorted()
    }

    /// Whether it is one mail address in ASCII.
    package static func isEmail(_ text: String) -> Bool {
        text.utf8.count <= Limits.emailBytes && text.utf8.allSatisfy { (0x21...0x7E).contains($0) }
            && text.split(byte: "@").count == 2 && text.utf8.count { $0 == UInt8(ascii: "@") } == 1
    }

    /// Whether it can be the name of a group.
    package static func isGroup(_ text: String) -> Bool {
        (1...Limits.groupBytes).contains(text.utf8.count) && text.utf8.allSatisfy { $0 >= 0x20 && $0 != 0x7F }
    }
}
