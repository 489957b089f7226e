import APIClient
import Curl
import FoundationEssentials
import HTTP
import Model
import Platform

/// Reads the errors of the services that receive alerts.
extension AlertReceiver {
    /// The members in which Discord, Telegram, ntfy, Teams and most other APIs describe an error.
    private static let messageMembers = ["message", "description", "error", "errors", "errorDescription", "detail"]
    /// A secret of this length is hidden inside of longer words too.
    private static let longSecretBytes = 8

    /// The service's message in the body of an error, on one line. Errors often quote the request, so its secrets are hidden.
    func errorMessage(in body: [UInt8]) -> String {
        var text = String(decoding: body, as: UTF8.self).trimmed
        if let json = try? HTTPJSON.decode(JSONValue.self, from: body) {
            text = Self.message(in: json)
        } else if text.hasPrefix(bytes: "<") {
            text = String(text.cut(bytes: "<title>").after?.cut(byte: "<").before ?? "")
        }
        let secrets = secretWords
        let long = secrets.filter { $0.utf8.count >= Self.longSecretBytes }
        var bytes = Array(text.utf8)
        for word in bytes.split(whereSeparator: Self.isSeparator).reversed() {
            let text = String(decoding: word, as: UTF8.self)
            guard secrets.contains(text) || long.contains(where: { text.cut(bytes: $0).after != nil }) else { continue }
            bytes.replaceSubrange(word.indices, with: "***".utf8)
        }
        let line = String(decoding: Array(bytes.split { $0 <= 0x20 }.joined(separator: [0x20])), as: UTF8.self)
        return Terminal.harmless(String(line.unicodeScalars.prefix(AlertSender.Limits.failureCharacters)))
    }

    private static func message(in json: JSONValue) -> String {
        let parts = json.array ?? messageMembers.compactMap { json[$0] }
        return parts.isEmpty ? json.plain : parts.map(message).filter { !$0.isEmpty }.joined(separator: ": ")
    }

    /// The words of the URL's path and query, of the password in each form that is sent, and of the values in the template.
    private var secretWords: Set<String> {
        let (path, query) = (WebAddress(url)?.target ?? "").cut(byte: "?")
        var texts = ([path] + (query ?? "").split(byte: "&").map { $0.cut(byte: "=").after ?? $0 }).map(String.init)
        texts += texts.compactMap { try? PercentCoding.decode($0) }
        if let password {
            let logins = [password, "\(user ?? ""):\(password)", "\0\(user ?? "")\0\(password)"]
            texts += [password] + logins.map { Data($0.utf8).base64EncodedString() }
        }
        // The name of a member has a colon after its closing quote.
        let pieces = (template ?? "").split(byte: "\"").map { String($0).trimmed }
        texts += zip(pieces, pieces.dropFirst() + [""]).filter { !$1.hasPrefix(bytes: ":") }.map(\.0)
        return Set(
            texts.flatMap { $0.utf8.split(whereSeparator: Self.isSeparator) }.map {
                String(decoding: $0, as: UTF8.self)
            })
    }

    private static func isSeparator(_ byte: UInt8) -> Bool { byte < 0x80 && !byte.isAlphanumeric }
}
