import APIClient
import Curl
import Platform
import Synchronization

/// Sends requests to the APIs of git hosts. It follows their redirects, and sends nothing while a host has asked for a pause.
final class GitHostClient: Sendable {
    /// The host is away or limits the requests, so the same request may work later.
    struct Unavailable: Error, CustomStringConvertible {
        let description: String
    }

    private enum Limits {
        static let time: Duration = .seconds(20)
        static let answerBytes = 16 << 20
        static let redirects = 5
        /// Seconds of a pause whose length the host does not give, and of the longest one.
        static let usualPause: Int64 = 60
        static let longestPause: Int64 = 86_400
    }

    let clock: any TimeSource
    private let proxyVariables: [String: String]
    /// The ends of the pauses, by server and token.
    private let pauses = Mutex<[[String]: Duration]>([:])

    init(proxyVariables: [String: String] = [:], clock: any TimeSource) {
        self.proxyVariables = proxyVariables
        self.clock = clock
    }

    /// Sends a `GET`, or a `POST` if there is a body.
    ///
    /// - Throws: `Unavailable`, or `Failure` for a redirect that cannot be followed.
    func send(to address: WebAddress, token: String?, body: [UInt8]?) async throws -> TransferResponse {
        let (key, now) = ([address.authority, token ?? ""], clock.monotonic)
        let limited = Unavailable(description: "\(address.authority) is rate limiting the requests")
        pauses.withLock { $0 = $0.filter { now < $0.value } }
        guard pauses.withLock({ $0[key] == nil }) else { throw limited }
        let response = try await follow(address, token: token, body: body)
        if let seconds = pause(in: response) {
            pauses.withLock { $0[key] = clock.monotonic + .seconds(min(max(seconds, 0), Limits.longestPause)) }
            throw limited
        }
        guard response.status < 500, response.status != 408 else {
            throw Unavailable(description: "\(address.authority) responds with status \(response.status)")
        }
        return response
    }

    /// The seconds that an error asks to wait (RFC 9110, 10.2.3). GitHub names the end of its hourly limit in a field of its own.
    private func pause(in response: TransferResponse) -> Int64? {
        guard response.status >= 400 else { return nil }
        let reset =
            response["x-ratelimit-remaining"] == "0" ? response["x-ratelimit-reset"].flatMap { UInt32($0) } : nil
        let end = response.date("retry-after")?.seconds ?? reset.map { Int64($0) }
        let seconds = response["retry-after"].flatMap { Int64($0) } ?? end.map { $0 - clock.wall.seconds }
        return seconds ?? (response.status == 429 ? Limits.usualPause : nil)
    }

    /// A renamed repository redirects. Only the first server gets the token, also where it moves to HTTPS.
    private func follow(_ first: WebAddress, token: String?, body: [UInt8]?) async throws -> TransferResponse {
        var request = TransferRequest(
            method: body == nil ? .get : .post, address: first, body: body.map { .bytes($0) } ?? .none)
        request.timeout = Limits.time
        request.limit = Limits.answerBytes
        for _ in 0...Limits.redirects {
            let address = request.address
            request.headers = [("Content-Type", "application/json")]
            if let token, address.authority == first.authority {
                request.headers.append(("Authorization", "Bearer \(token)"))
            }
            var settings = TransferSettings()
            settings.proxy = PrivateURL(proxyVariables["\(address.scheme)_proxy"] ?? "")
            settings.withoutProxy = proxyVariables["no_proxy"] ?? ""
            let response: TransferResponse
            do { response = try await TransferPool().send(request, settings) } catch let error as TransferError {
                throw Unavailable(description: "\(address.authority): \(error)")
            }
            guard [301, 302, 303, 307, 308].contains(response.status), let location = response["location"] else {
                return response
            }
            guard let next = address.resolving(location),
                next.scheme == "https" || next.host == address.host && address.scheme == "http"
            else { throw Failure("\(address.authority) redirects to an address without HTTPS") }
            request.address = next
            if response.status == 303 {
                request.method = .get
                request.body = .none
            }
        }
        throw Failure("\(first.authority) redirects more than \(Limits.redirects) times")
    }
}
