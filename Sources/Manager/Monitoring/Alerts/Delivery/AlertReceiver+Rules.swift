import Compose
import ControlAPI
import Curl
import Model
import Planning
import Platform

extension AlertReceiver {
    private enum Limits {
        static let nameBytes = 63
        static let textBytes = 2_000
        static let recipients = 20
        static let stacks = 100
    }

    /// Whether it gets this alert or news. No receiver is notified of its own failure.
    func wants(_ alert: Alert) -> Bool {
        guard covers(alert) else { return false }
        if let topic = alert.news { return news?.contains(topic) == true }
        return alert.severity >= severity ?? .warning
            && alert.id != Alert(.receiverFailing, about: .cluster, key: Self.failureKey(of: name), reason: "").id
    }

    /// The key of the alert that says that the receiver of this name fails.
    static func failureKey(of name: String) -> String { "receiver \(name)" }

    /// Without its secrets: the password, the text of its template, and the path and the query of its URL.
    var shown: AlertReceiver {
        var shown = self
        shown.password = nil
        shown.template = template.map { _ in "" }
        if format != .mail { shown.url = WebAddress(url).map { "\($0.scheme)://\($0.authority)" } ?? "" }
        return shown
    }

    /// - Throws: `Refusal` that names the wrong setting. It never quotes the URL or the password.
    func validate() throws(Refusal) {
        let letters = "abcdefghijklmnopqrstuvwxyz0123456789-".utf8
        try require(
            (1...Limits.nameBytes).contains(name.utf8.count) && name.utf8.allSatisfy(letters.contains)
                && !name.hasPrefix("-"),
            "the name of a receiver has up to \(Limits.nameBytes) lower-case letters, digits and dashes")
        try require(
            [url, user ?? "", password ?? ""].allSatisfy {
                $0.utf8.count <= Limits.textBytes && Terminal.harmless($0) == $0
            },
            "the URL, the user and the password are single lines of up to \(Limits.textBytes) bytes")
        try require(user == nil || password != nil, "a user needs a password")
        try validateSelection()
        try require(template == nil || format == .webhook, "only receivers of the type webhook have a template")
        if let template { try WebhookTemplate(text: template).check(for: self) }
        if format == .mail { return try validateMail() }
        try require(from == nil && greeting == nil, "only receivers of the type mail have a sender and a greeting")
        try require(WebAddress(url) != nil, "the URL must begin with http:// or https://, and must not name a user")
        if format == .telegram { return try validateTelegram() }
        try require(to == nil, "only receivers of the types mail and telegram have recipients")
    }

    private func validateSelection() throws(Refusal) {
        try require(format != .ping || stacks == nil && news == nil, "a ping receiver takes neither --stack nor --news")
        try require(format != .alertmanager || news == nil, "Alertmanager takes only alerts, and no news")
        try require(Set(news ?? []).count == news?.count ?? 0, "a kind of news is named twice")
        guard let stacks else { return }
        try require(
            (1...Limits.stacks).contains(stacks.count) && stacks.allSatisfy(Stack.isName),
            "a receiver can be limited to 1 to \(Limits.stacks) stacks, each given by its whole name")
    }

    private func validateMail() throws(Refusal) {
        try require(password == nil || user != nil, "the password of a mail server needs a user")
        try require(
            to?.count ?? 0 <= Limits.recipients && MailRequest(server: url, from: from ?? "", to: to ?? []) != nil,
            "mail needs a URL such as smtp://mail.example.com:587, a sender, and 1 to \(Limits.recipients) recipients "
                + "such as ops@example.com")
        try require(
            greeting.map(MailRequest.isHostName) ?? true, "the greeting is a host name such as host1.example.com")
    }

    private func validateTelegram() throws(Refusal) {
        // Other methods, such as getMe, would accept every message and show none.
        try require(
            WebAddress(url)?.target.cut(byte: "?").before.lowercased().hasSuffix("/sendmessage") == true,
            "the URL for Telegram is https://api.telegram.org/botTOKEN/sendMessage")
        let chat = to?.count == 1 ? to?.first ?? "" : ""
        let channel = chat.after(bytes: "@")?.utf8.map { $0.isAlphanumeric || $0 == UInt8(ascii: "_") } ?? []
        try require(
            Int64(chat) != nil || (1...Limits.nameBytes).contains(channel.count) && !channel.contains(false),
            "Telegram needs one recipient: the ID of a chat, such as -1001234567890, or the @name of a channel")
    }

    private func require(_ isValid: Bool, _ rule: String) throws(Refusal) {
        if !isValid { throw Refusal(.invalid, rule) }
    }
}
