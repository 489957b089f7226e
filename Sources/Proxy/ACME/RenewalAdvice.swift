import Channels
import Curl
import FoundationEssentials
public import Model
public import Platform

/// The time in which an authority wants a certificate to be renewed: ACME Renewal Information (RFC 9773).
public struct RenewalAdvice: Sendable, Equatable {
    /// Between two questions, unless the authority names another time.
    public static let usualPause: Duration = .seconds(6 * 3_600)
    private static let pauses: ClosedRange<Duration> = .seconds(60) ... .seconds(86_400)

    /// The authority's answer (RFC 9773, 4.2).
    private struct Answer: Decodable {
        struct Window: Decodable {
            let start: Timestamp
            let end: Timestamp
        }

        let suggestedWindow: Window
    }

    public let window: ClosedRange<Timestamp>
    /// The time until the next question.
    public let pause: Duration

    /// - Throws: `ACMEError` for an answer without a valid window.
    init(_ response: TransferResponse, now: Timestamp) throws {
        let given = (try ACMEClient.decode(response) as Answer).suggestedWindow
        guard given.start < given.end else {
            throw ACMEError("the certificate authority's renewal window ends before it starts")
        }
        window = given.start...given.end
        let asked = ACMEClient.retryAfter(in: response, now: now) ?? Self.usualPause
        pause = min(max(asked, Self.pauses.lowerBound), Self.pauses.upperBound)
    }

    /// The name of a certificate at its authority (RFC 9773, 4.1).
    static func identifier(authorityKey: [UInt8], serial: [UInt8]) -> String {
        // DER puts a zero before a number whose first bit is set.
        "\(Base64URL.text(authorityKey)).\(Base64URL.text((serial.first ?? 0x80) >= 0x80 ? [0] + serial : serial))"
    }
}

extension ACMEClient {
    /// Nil if the authority gives no advice.
    public func advice(on issued: SiteCertificate.Issued) async throws -> RenewalAdvice? {
        guard let base = directory.renewalInfo, let identifier = identifier(of: issued) else { return nil }
        return try RenewalAdvice(try await get("\(base)/\(identifier)"), now: time.wall)
    }

    /// Nil if the authority gives no advice, or the certificate does not name its key.
    func identifier(of issued: SiteCertificate.Issued) -> String? {
        guard directory.renewalInfo != nil, let certificate = try? SiteCredentials(pem: issued.pem.bytes).certificate,
            let key = certificate.authorityKeyID
        else { return nil }
        return RenewalAdvice.identifier(authorityKey: key, serial: certificate.serialBytes)
    }
}
