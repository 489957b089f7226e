internal import Model
internal import Platform
internal import Transfers

extension AlertReceiver {
    private enum Limits {
        static let nameBytes = 63
        static let textBytes = 2_000
        static let recipients = 20
    }

    /// The key of the alert that says that the receiver of this name fails.
    static func failureKey(of name: String) -> String { "receiver \(name)" }

    /// Whether it gets this alert. No receiver is told of its own failure.
    func wants(_ alert: Alert) -> Bool {
        format != .ping && alert.severity >= severity ?? .warning
            && alert.id != Alert(.receiverFailing, about: .cluster, key: Self.failureKey(of: name), reason: "").id
    }

    /// Without its secrets: the password, and the path and the query of its URL.
    var shown: AlertReceiver {
        var shown = self
        shown.password = nil
        if format != .mail { shown.url = WebAddress(url).map { "\($0.scheme)://\($0.authority)" } ?? "" }
        return shown
    }

    /// - Throws: `Refusal` that names the wrong setting. It never quotes the URL or the password.
    func validate() throws(Refusal) {
        func require(_ isValid: Bool, _ rule: String) throws(Refusal) { if !isValid { throw Refusal(.invalid, rule) } }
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
        guard format == .mail else {
            try require(from == nil && to == nil, "only receivers of the type mail have a sender and recipients")
            return try require(
                WebAddress(url) != nil, "the URL must begin with http:// or https://, and must not name a user")
        }
        try require(password == nil || user != nil, "the password of a mail server needs a user")
        try require(
            to?.count ?? 0 <= Limits.recipients && MailRequest(server: url, from: from ?? "", to: to ?? []) != nil,
            "mail needs a URL such as smtp://mail.example.com:587, a sender, and 1 to \(Limits.recipients) recipients "
                + "such as ops@example.com")
    }
}
