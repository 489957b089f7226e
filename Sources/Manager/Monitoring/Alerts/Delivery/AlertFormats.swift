import APIClient
import Curl
import FoundationEssentials
import HTTP
import Model
import Platform

/// Writes a message in the format of its receiver. Pure.
struct AlertFormats {
    private enum Limits {
        /// Alertmanager resolves an alert that is not repeated within this time.
        static let alertmanagerExpiry: Duration = .seconds(600)
        /// The bytes in one encoded word, which may have 75 characters (RFC 2047, 2).
        static let wordBytes = 39
        static let titleScalars = 200
    }

    private struct Webhook: Encodable {
        struct Event: Encodable {
            let status: String
            let endedAt: Timestamp?
            let alert: Alert

            enum CodingKeys: String, CodingKey {
                case status = "Status"
                case endedAt = "EndedAt"
                case alert = "Alert"
            }
        }

        let cluster: String
        let title: String
        let events: [Event]

        enum CodingKeys: String, CodingKey {
            case cluster = "Cluster"
            case title = "Title"
            case events = "Events"
        }
    }

    /// `postableAlert` of Alertmanager's API v2.
    private struct Postable: Encodable {
        let labels: [String: String]
        let annotations: [String: String]
        let startsAt: Timestamp
        let endsAt: Timestamp
    }

    let message: AlertMessage
    let clusterID: String
    let now: Timestamp

    private var receiver: AlertReceiver { message.receiver }

    /// The request for a receiver of any type but mail; nil if its URL is invalid.
    func request() throws -> TransferRequest? {
        guard var address = WebAddress(receiver.url) else { return nil }
        var headers = [(name: "Content-Type", value: "application/json")]
        var body: [UInt8]?
        switch receiver.format {
        case .ping, .mail: headers = []
        case .webhook: body = try webhook()
        case .slack: body = try JSON.encode(slack)
        case .telegram: body = try JSON.encode(telegram)
        case .teams: body = try JSON.encode(teams)
        case .discord:
            // Otherwise Discord answers before it has saved the message, and reports no failure.
            if address.target.cut(bytes: "wait=").after == nil {
                address = address.adding(query: [("wait", "true")]) ?? address
            }
            body = try JSON.encode(discord)
        case .ntfy:
            let priority = message.severity.map { $0 == .critical ? "high" : "default" } ?? "low"
            headers = [("Title", titleWords.joined(separator: " ")), ("Priority", priority)]
            body = Array(message.text.utf8)
        case .alertmanager:
            if address.target == "/" { address = address.resolving("/api/v2/alerts") ?? address }
            body = try JSON.encode(message.events.map(postable))
        }
        var request = TransferRequest(
            method: body == nil ? .get : .post, address: address, body: body.map { .bytes($0) } ?? .none)
        request.headers = headers
        if let password = receiver.password {
            let basic = receiver.user.map { "Basic " + Data("\($0):\(password)".utf8).base64EncodedString() }
            request.headers.append(("Authorization", basic ?? "Bearer \(password)"))
        }
        return request
    }

    private func webhook() throws -> [UInt8] {
        if let text = receiver.template {
            return try WebhookTemplate(text: text).body(for: message, clusterID: clusterID)
        }
        let events = message.events.map { Webhook.Event(status: $0.status, endedAt: $0.endedAt, alert: $0.alert) }
        return try JSON.encode(Webhook(cluster: clusterID, title: message.title, events: events))
    }

    private func postable(_ event: AlertMessage.Event) -> Postable {
        let alert = event.alert
        var labels = [
            "alertname": alert.kind, "severity": alert.severity.rawValue, "cluster": clusterID, "id": alert.id,
            "object_type": alert.object.type, "object": alert.object.name,
        ]
        labels["stack"] = alert.object.stack
        // The beginning may be from a former leader whose clock was ahead, and Alertmanager refuses an end before it.
        let end = event.endedAt ?? now + Limits.alertmanagerExpiry
        return Postable(
            labels: labels, annotations: ["summary": alert.reason, "description": alert.text],
            startsAt: min(alert.since, end), endsAt: end)
    }

    /// The mail for a receiver of that type; nil if its settings are invalid.
    func mail() -> MailRequest? {
        guard var mail = MailRequest(server: receiver.url, from: receiver.from ?? "", to: receiver.to ?? []) else {
            return nil
        }
        mail.greeting = receiver.greeting
        mail.login = receiver.user.map { ($0, receiver.password ?? "") }
        let text =
            (message.lines + ["Cluster \(clusterID)"]).joined(separator: "\r\n\r\n") + "\r\n"
        let lines = [
            "From: Martlet <\(mail.from)>", "To: " + mail.to.joined(separator: ",\r\n "),
            "Subject: " + titleWords.joined(separator: "\r\n "), "Date: \(now.mailText)",
            "Message-ID: <\(now.seconds).\(now.nanoseconds).\(receiver.name)@\(clusterID)>",
            "Auto-Submitted: auto-generated", "MIME-Version: 1.0", "Content-Type: text/plain; charset=utf-8",
            "Content-Transfer-Encoding: base64", "",
            Data(text.utf8).base64EncodedString(options: [
                .lineLength76Characters, .endLineWithCarriageReturn, .endLineWithLineFeed,
            ]), "",
        ]
        mail.message = Array(lines.joined(separator: "\r\n").utf8)
        return mail
    }

    /// The title for a header field: itself if it is plain ASCII, or else encoded words (RFC 2047), which ntfy reads too.
    private var titleWords: [String] {
        let title = String(message.title.unicodeScalars.prefix(Limits.titleScalars))
        if title.utf8.allSatisfy({ $0 < 0x7F && $0 != UInt8(ascii: "=") }) { return [title] }
        var words: [[UInt8]] = [[]]
        for scalar in title.unicodeScalars {
            if words[words.count - 1].count + scalar.utf8.count > Limits.wordBytes { words.append([]) }
            words[words.count - 1] += scalar.utf8
        }
        return words.map { "=?UTF-8?B?\(Data($0).base64EncodedString())?=" }
    }
}

extension Timestamp {
    /// `27 Dec 2026 09:14:03 +0000` (RFC 5322, 3.3).
    fileprivate var mailText: String {
        let months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"]
        let date = CivilDate(daysSince1970: Self.floorDivide(seconds, 86_400))
        let time = description.cut(byte: "T").after?.prefix(8) ?? ""
        return "\(date.day) \(months[date.month - 1]) \(date.year) \(time) +0000"
    }
}
