import Curl
import Model
public import Platform

/// Delivers alerts to receivers outside of the cluster.
public struct AlertSender: Sendable {
    enum Limits {
        /// For one delivery by HTTP, from the name lookup to the answer.
        static let timeout: Duration = .seconds(10)
        static let failureCharacters = 300
        /// The part of an answer that is read.
        static let answerBytes = 4 << 10
    }

    /// Returns why the delivery failed, in words without secrets; nil if the receiver has accepted the message.
    let send: @Sendable (AlertFormats) async -> String?

    init(send: @escaping @Sendable (AlertFormats) async -> String?) { self.send = send }

    /// Sends over the real network. Mail, and requests to this machine, use no proxy.
    ///
    /// - Parameters:
    ///   - httpProxy: the URL of the proxy for plain HTTP; empty for none.
    ///   - withoutProxy: hosts that are reached directly, with commas between them.
    public init(httpProxy: PrivateURL = "", httpsProxy: PrivateURL = "", withoutProxy: String = "") {
        let pool = TransferPool()
        send = { formats in
            do {
                if formats.message.receiver.format == .mail {
                    guard let mail = formats.mail() else { return "its settings are invalid" }
                    try await mail.send()
                    return nil
                }
                guard var request = try formats.request() else { return "its URL is invalid" }
                (request.timeout, request.limit, request.acceptsPart) = (Limits.timeout, Limits.answerBytes, true)
                // libcurl repeats a request if a connection that it had kept turns out to be closed.
                request.sharesConnections = false
                var settings = TransferSettings()
                if !request.address.isLoopback {
                    settings.proxy = request.address.scheme == "https" ? httpsProxy : httpProxy
                    settings.withoutProxy = withoutProxy
                }
                let response = try await pool.send(request, settings)
                guard !response.isSuccess else { return nil }
                let message = formats.message.receiver.errorMessage(in: response.body)
                return "it responds with status \(response.status)" + (message.isEmpty ? "" : ": \(message)")
            } catch let refusal as MailRefusal {
                return "it responds " + formats.message.receiver.errorMessage(in: Array(refusal.reply.utf8))
            } catch {
                return Terminal.harmless(String("\(error)".prefix(Limits.failureCharacters)))
            }
        }
    }
}
