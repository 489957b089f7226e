import Curl
import Foundation
import Model
import Platform
import Testing

@testable import ManagerTestSupport
@testable import Monitoring

struct AlertFormatsTests {
    private func formats(_ format: AlertReceiver.Format, name: String = "web", reason: String = "it fails")
        -> AlertFormats
    {
        var receiver = AlertReceiver(
            name: "ops", format: format, url: format == .mail ? "smtp://127.0.0.1:1" : "http://127.0.0.1:1")
        (receiver.from, receiver.to) = ("martlet@example.com", ["a@example.com", "b@example.com"])
        var alert = Alert(
            .serviceDegraded, .critical, about: .init("service", name: name, stack: "shop"), reason: reason)
        alert.since = start
        let message = AlertMessage(receiver: receiver, events: [.init(alert: alert, endedAt: nil)])
        return AlertFormats(message: message, clusterID: "c1", now: start)
    }

    private func body(_ formats: AlertFormats) throws -> Data {
        guard case .bytes(let bytes) = try formats.request()?.body else { return Data() }
        return Data(bytes)
    }

    @Test func slackGetsNoMentionsFromAnError() throws {
        let data = try body(formats(.slack, reason: "\"<!channel>\" & <\u{301}@all>"))
        let json = try #require(try JSONSerialization.jsonObject(with: data) as? [String: Any])
        #expect(json["text"] as? String == "Critical: \"&lt;!channel&gt;\" &amp; &lt;\u{301}@all&gt;")
    }

    @Test func alertmanagerGetsLabelsAndAnExpiryAtItsAPI() throws {
        #expect(try formats(.alertmanager).request()?.address.target == "/api/v2/alerts")
        let json = try JSONSerialization.jsonObject(with: try body(formats(.alertmanager))) as? [[String: Any]]
        let labels = json?.first?["labels"] as? [String: String]
        #expect(labels?["alertname"] == "service-degraded" && labels?["stack"] == "shop")
        #expect(json?.first?["endsAt"] as? String == "\(start + .seconds(600))")
    }

    @Test func aNameAddsNoHeaderFields() throws {
        let name = "wéb\r\nBcc: other@example.com " + String(repeating: "é", count: 50)
        let mail = String(decoding: try #require(formats(.mail, name: name).mail()).message, as: UTF8.self)
        let lines = mail.components(separatedBy: "\r\n")
        #expect(
            !mail.contains("Bcc") && lines.allSatisfy { $0.utf8.count <= 78 && $0.allSatisfy(\.isASCII) }, "\(mail)")
        #expect(lines.contains("Date: 15 Jan 2027 08:00:00 +0000"))
        let title = try #require(try formats(.ntfy, name: name).request()?.headers.first { $0.name == "Title" }?.value)
        let words = title.split(separator: " ").compactMap { Data(base64Encoded: String($0.dropFirst(10).dropLast(2))) }
        #expect(
            words.map { String(decoding: $0, as: UTF8.self) }.joined().hasPrefix("Critical: service-degraded wéb  Bcc:")
        )
    }
}
