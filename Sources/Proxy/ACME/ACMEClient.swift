import Channels
import Curl
public import Model
public import Platform

/// Signed requests of one account to an ACME directory (RFC 8555, 6). One task uses a client at a time.
public struct ACMEClient: Sendable {
    private enum Limits {
        static let answerBytes = 256 << 10
        static let request: Duration = .seconds(60)
        /// Authorities may reject good nonces.
        static let nonceAttempts = 10
        static let longestRetry: Int64 = 7 * 86_400
    }

    let settings: ProxySettings
    let environment: ACMEEnvironment
    let time: any TimeSource
    let directory: ACME.Directory
    private let key: PrivateKey
    /// Nil while the account is being created.
    private(set) var accountURL: String?
    private var nonce: String?

    /// Reads the directory.
    ///
    /// - Parameter account: nil for a client that `createAccount` is called on.
    public init(
        _ settings: ProxySettings, account: ProxyConfiguration.Account?, _ environment: ACMEEnvironment,
        time: any TimeSource
    ) async throws {
        (self.settings, self.environment, self.time) = (settings, environment, time)
        key = try account.map { try PrivateKey(pem: $0.key.bytes) } ?? PrivateKey.generate()
        accountURL = account?.url
        let response = try await Self.send(.get, settings.directoryURL, settings, environment)
        guard response.isSuccess else { throw Self.failure(response, now: time.wall) }
        directory = try Self.decode(response)
    }

    /// Registers a new key, and agrees to the terms in the user's name.
    public mutating func createAccount() async throws -> ProxyConfiguration.Account {
        var members = [#""termsOfServiceAgreed":true"#]
        if let email = settings.email { members.append(#""contact":[\#(JSON.quoted("mailto:\(email)"))]"#) }
        if let id = settings.bindingID, let secret = settings.bindingKey.flatMap(Base64URL.bytes) {
            let header =
                #"{"alg":"HS256","kid":\#(JSON.quoted(id)),"url":\#(JSON.quoted(directory.newAccount))}"#
            let binding = Self.signed(header, publicKey) { Digest.hmacSHA256(key: secret, message: $0) }
            members.append(#""externalAccountBinding":\#(binding)"#)
        } else if directory.meta?.externalAccountRequired == true {
            throw ACMEError(
                "the certificate authority requires external account binding. Run 'clusterctl proxy update --eab-id ID --eab-key FILE'",
                .refused)
        }
        let response = try await post(directory.newAccount, "{\(members.joined(separator: ","))}")
        let url = try Self.location(of: response)
        accountURL = url
        return .init(directory: settings.directoryURL, url: url, key: Base64Bytes(key.pem))
    }

    /// The answer to a challenge (RFC 8555, 8.1).
    func keyAuthorization(for token: String) -> String { "\(token).\(Base64URL.text(Digest.sha256(publicKey)))" }

    /// The JWK in the form that its thumbprint is made of (RFC 7638).
    private var publicKey: String {
        let (x, y) = key.publicPoint
        return #"{"crv":"P-256","kty":"EC","x":"\#(Base64URL.text(x))","y":"\#(Base64URL.text(y))"}"#
    }

    /// Reads a resource that needs no account.
    func get(_ url: String) async throws -> TransferResponse {
        let response = try await Self.send(.get, url, settings, environment)
        guard response.isSuccess else { throw Self.failure(response, now: time.wall) }
        return response
    }

    /// - Parameter payload: JSON; empty to read a resource.
    /// - Throws: `ACMEError` for an answer that is an error.
    mutating func post(_ url: String, _ payload: String = "") async throws -> TransferResponse {
        var attempt = 1
        while true {
            if nonce == nil {
                nonce = try await Self.send(.head, directory.newNonce, settings, environment)["replay-nonce"]
            }
            let signer = accountURL.map { #""kid":\#(JSON.quoted($0))"# } ?? #""jwk":\#(publicKey)"#
            let header =
                #"{"alg":"ES256",\#(signer),"nonce":\#(JSON.quoted(nonce.take() ?? "")),"url":\#(JSON.quoted(url))}"#
            let response = try await Self.send(
                .post, url, settings, environment, body: Self.signed(header, payload, by: key.signES256))
            nonce = response["replay-nonce"]
            if response.isSuccess { return response }
            guard Self.problem(in: response)?.code == "badNonce", attempt < Limits.nonceAttempts else {
                throw Self.failure(response, now: time.wall)
            }
            attempt += 1
        }
    }

    /// The flattened JSON form of a JSON Web Signature (RFC 7515, 7.2.2).
    private static func signed(_ header: String, _ payload: String, by sign: ([UInt8]) -> [UInt8]) -> String {
        let (header, payload) = (Base64URL.text(Array(header.utf8)), Base64URL.text(Array(payload.utf8)))
        let signature = Base64URL.text(sign(Array("\(header).\(payload)".utf8)))
        return #"{"protected":"\#(header)","payload":"\#(payload)","signature":"\#(signature)"}"#
    }

    private static func send(
        _ method: TransferRequest.Method, _ url: String, _ settings: ProxySettings, _ environment: ACMEEnvironment,
        body: String? = nil
    ) async throws -> TransferResponse {
        guard let address = WebAddress(url), address.scheme == "https" else {
            throw ACMEError("the certificate authority names '\(url)', which is not an HTTPS URL", .refused)
        }
        var request = TransferRequest(
            method: method, address: address, body: body.map { .bytes(Array($0.utf8)) } ?? .none)
        if body != nil { request.headers = [("Content-Type", "application/jose+json")] }
        (request.limit, request.timeout) = (Limits.answerBytes, Limits.request)
        do { return try await environment.send(request, settings.directoryRoots) } catch let error as TransferError {
            throw ACMEError("cannot reach \(address.authority): \(error)")
        }
    }

    static func decode<Object: Decodable>(_ response: TransferResponse) throws -> Object {
        do { return try JSON.decode(Object.self, from: response.body) } catch {
            throw ACMEError(
                "\(response.address) did not send a valid ACME response: \((error as? DecodingError)?.reason ?? "\(error)")"
            )
        }
    }

    static func location(of response: TransferResponse) throws -> String {
        guard let url = response["location"].flatMap(response.address.resolving) else {
            throw ACMEError("the response of \(response.address) has no Location")
        }
        return url.text
    }

    /// The wait that an answer asks for, in seconds or as a date (RFC 9110, 10.2.3).
    static func retryAfter(in response: TransferResponse, now: Timestamp) -> Duration? {
        let seconds =
            response["retry-after"].flatMap { Int64($0) }
            ?? response.date("retry-after").map { $0.seconds - now.seconds }
        return seconds.map { .seconds(min(max($0, 0), Limits.longestRetry)) }
    }

    private static func problem(in response: TransferResponse) -> ACME.Problem? {
        try? decode(response) as ACME.Problem
    }

    private static func failure(_ response: TransferResponse, now: Timestamp) -> ACMEError {
        let problem = problem(in: response)
        let isTemporary = response.status >= 500 || problem?.code == "badNonce"
        return ACMEError(
            "\(response.address.authority) responds with \(response.status)"
                + (problem?.detail.map { ": \($0)" } ?? ""),
            problem?.code == "accountDoesNotExist" ? .unknownAccount : isTemporary ? .temporary : .refused,
            retryAfter: retryAfter(in: response, now: now))
    }
}
