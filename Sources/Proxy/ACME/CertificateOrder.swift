import Channels
import Curl
public import Model
import Platform

/// Takes the order of one certificate from its present state to its end (RFC 8555, 7.4).
public struct CertificateOrder: Sendable {
    /// Stores the state of the order. With an `answer`, it returns once all proxies that can be reached have that.
    public typealias Record = @Sendable (SiteCertificate.Order) async throws -> Void

    private enum Limits {
        /// Between two readings of a resource, unless the authority asks for more.
        static let polls = Backoff(from: .milliseconds(250), to: .seconds(10))
        /// The time limit for the authority to validate a name, or to issue the certificate.
        static let step: Duration = .seconds(300)
        static let tokenBytes = 16...256
    }

    private var client: ACMEClient
    private let host: RouteHost
    private let record: Record

    public init(for host: RouteHost, by client: ACMEClient, record: @escaping Record) {
        (self.host, self.client, self.record) = (host, client, record)
    }

    /// - Parameters:
    ///   - begun: an order that an earlier attempt, or an earlier leader, did not complete.
    ///   - former: the certificate of this authority that the new one replaces.
    /// - Throws: `ACMEError`, or what `record` throws.
    public mutating func run(resuming begun: SiteCertificate.Order?, replacing former: SiteCertificate.Issued? = nil)
        async throws -> SiteCertificate.Issued
    {
        var (state, order) = try await open(begun, replacing: former.flatMap(client.identifier))
        let key = try PrivateKey(pem: state.key.bytes)
        if order.status == "pending" || order.status == "invalid" {
            for url in order.authorizations.prefix(2) { try await authorize(url, &state) }
            order = try await poll(state.url) { (order: ACME.Order) in order.status != "pending" }
        }
        if order.status == "ready" {
            let request = Base64URL.text(CertificateRequest(signedBy: key, host: host.text).der)
            order = try ACMEClient.decode(try await client.post(order.finalize, #"{"csr":"\#(request)"}"#))
        }
        if order.status == "processing" || order.status == "ready" {
            order = try await poll(state.url) { (order: ACME.Order) in
                order.status == "valid" || order.status == "invalid"
            }
        }
        guard order.status == "valid", let url = order.certificate else {
            throw ACMEError(order.error?.detail ?? "the order is \(order.status)", .refused)
        }
        return try issued(try await client.post(url).body, key)
    }

    private mutating func open(_ begun: SiteCertificate.Order?, replacing former: String?) async throws
        -> (SiteCertificate.Order, ACME.Order)
    {
        if let begun, begun.account == client.accountURL {
            // An order that has expired is replaced.
            do { return (begun, try ACMEClient.decode(try await client.post(begun.url))) } catch let error as ACMEError
                where error.kind == .refused && error.retryAfter == nil
            {}
        }
        let replaces = former.map { #","replaces":"\#($0)""# } ?? ""
        let response: TransferResponse
        do {
            response = try await client.post(
                client.directory.newOrder, #"{"identifiers":[{"type":"dns","value":"\#(host)"}]\#(replaces)}"#)
        } catch let error as ACMEError where former != nil && error.kind == .refused && error.retryAfter == nil {
            // Another account has ordered it, or an order that has failed counts as its replacement.
            return try await open(nil, replacing: nil)
        }
        let state = SiteCertificate.Order(
            url: try ACMEClient.location(of: response), account: client.accountURL ?? "", key: PrivateKey.generate().pem
        )
        try await record(state)
        return (state, try ACMEClient.decode(response))
    }

    private mutating func authorize(_ url: String, _ state: inout SiteCertificate.Order) async throws {
        var authorization: ACME.Authorization = try ACMEClient.decode(try await client.post(url))
        let usesDNS = host.isPattern || client.settings.challenge == .dns
        if authorization.status == "pending" {
            let type = usesDNS ? "dns-01" : "http-01"
            guard let challenge = authorization.challenges?.first(where: { $0.type == type }),
                let token = challenge.token,
                Limits.tokenBytes.contains(token.utf8.count),
                token.utf8.allSatisfy({ $0.isAlphanumeric || "-_".utf8.contains($0) })
            else {
                throw ACMEError("the certificate authority offers no valid challenge \(type) for \(host)", .refused)
            }
            let answer = client.keyAuthorization(for: token)
            if usesDNS {
                let record = await ChallengeRecord(for: host, answer: answer, client.settings, client.environment)
                authorization = try await record.whileSet(time: client.time) { try await validate(challenge, of: url) }
            } else {
                state.answer = answer
                try await record(state)
                authorization = try await validate(challenge, of: url)
            }
        }
        guard authorization.status == "valid" else {
            let reason = authorization.challenges?.compactMap(\.error?.detail).first
            throw ACMEError(
                reason ?? "the authorization is \(authorization.status)", reason == nil ? .refused : .validation)
        }
    }

    private mutating func validate(_ challenge: ACME.Challenge, of url: String) async throws -> ACME.Authorization {
        if challenge.status == "pending" {
            // The request of an earlier leader may have arrived meanwhile. The authorization tells.
            do { _ = try await client.post(challenge.url, "{}") } catch let error as ACMEError
                where error.kind == .refused
            {
                let present: ACME.Authorization = try ACMEClient.decode(try await client.post(url))
                if present.challenges?.contains(where: { $0.url == challenge.url && $0.status == "pending" }) == true {
                    throw error
                }
            }
        }
        var detail: String?
        do {
            return try await poll(url) { (authorization: ACME.Authorization) in
                let present = authorization.challenges?.first { $0.url == challenge.url }
                detail = present?.error?.detail
                // Some authorities leave a failed challenge pending, and check again only when they are asked (RFC 8555, 8.2).
                if authorization.status == "pending", present?.status == "pending", let detail {
                    throw ACMEError(detail)
                }
                return authorization.status != "pending"
            }
        } catch let error as ACMEError where error.kind == .temporary && detail != nil {
            throw ACMEError("the check has not passed yet: \(detail ?? "")", retryAfter: error.retryAfter)
        }
    }

    private mutating func poll<Object: Decodable>(_ url: String, until isDone: (Object) throws -> Bool) async throws
        -> Object
    {
        let time = client.time
        let end = time.monotonic + Limits.step
        var polls = Limits.polls
        while true {
            let response = try await client.post(url)
            let object: Object = try ACMEClient.decode(response)
            if try isDone(object) { return object }
            let wait = max(polls.next(), ACMEClient.retryAfter(in: response, now: time.wall) ?? .zero)
            guard time.monotonic + wait < end else {
                throw ACMEError("the certificate authority is still working on the order", retryAfter: wait)
            }
            try await time.pause(for: wait)
        }
    }

    private func issued(_ chain: [UInt8], _ key: PrivateKey) throws -> SiteCertificate.Issued {
        let site: SiteCredentials
        do { site = try SiteCredentials(chain: try Certificate.all(pem: chain), key: key) } catch {
            throw ACMEError("the certificate authority sent no certificate for the order's key: \(error)", .refused)
        }
        guard site.covers(host.text) else {
            throw ACMEError("the certificate authority sent a certificate for another name", .refused)
        }
        return .init(
            pem: site.pem, directory: client.settings.directoryURL, notBefore: site.certificate.notBefore,
            notAfter: site.certificate.notAfter)
    }
}
