import APIClient
import Curl
import Model
import Platform
import TestSupport
import Testing

@testable import ManagerTestSupport
@testable import Monitoring
@testable import Planning

struct ChatReceiverTests {
    private static let signs = Array("ab \"\\*_`<>&@/[]{},:é😀\u{301}\u{2028}".unicodeScalars)

    private func formats(
        _ format: AlertReceiver.Format, _ reasons: [String], query: String = "", template: String? = nil
    ) -> AlertFormats {
        var receiver = AlertReceiver(name: "chat", format: format, url: "http://127.0.0.1:1/sendMessage" + query)
        receiver.to = format == .telegram ? ["-100123"] : nil
        receiver.template = template
        let events = reasons.map {
            AlertMessage.Event(alert: Alert(.jobFailed, about: .init("service", name: "web"), reason: $0), endedAt: nil)
        }
        return AlertFormats(message: AlertMessage(receiver: receiver, events: events), clusterID: "c1", now: start)
    }

    private func bytes(_ formats: AlertFormats) throws -> [UInt8] {
        guard case .bytes(let bytes) = try formats.request()?.body else { return [] }
        return bytes
    }

    private func json(_ formats: AlertFormats) throws -> JSONValue {
        try JSON.decode(JSONValue.self, from: try bytes(formats))
    }

    private func text(using random: inout Seeded) -> String {
        let signs = Self.signs.shuffled(using: &random).prefix(Int.random(in: 1...Self.signs.count, using: &random))
        let length = [5, 150, Alert.reasonLimit].randomElement(using: &random) ?? 0
        return String(String.UnicodeScalarView((0..<length).compactMap { _ in signs.randomElement(using: &random) }))
    }

    @Test func discordGetsNoMarkupOrMentionsAndMustConfirm() throws {
        let body = try json(formats(.discord, ["@everyone [a](https://x.test) my_db"]))
        #expect(body["content"]?.text == #"Warning: @everyone \[a\](https:\/\/x.test) my\_db"#)
        #expect(body["allowed_mentions"]?["parse"]?.array == [])
        let address = try formats(.discord, ["a"], query: "?thread_id=7").request()?.address
        #expect(address?.target == "/sendMessage?thread_id=7&wait=true")
    }

    @Test func telegramGetsItsChatAndPlainText() throws {
        let body = try json(formats(.telegram, ["<b>a</b>", "*b*"]))
        #expect(body["chat_id"]?.text == "-100123" && body["parse_mode"] == nil)
        #expect(body["text"]?.text == "Warning: <b>a</b>\nWarning: *b*")
    }

    @Test func teamsGetsACardWithATextRunForEachAlert() throws {
        let attachment = try json(formats(.teams, ["[a](b)", "c"]))["attachments"]?.array?.first
        #expect(attachment?["contentType"]?.text == "application/vnd.microsoft.card.adaptive")
        let runs = attachment?["content"]?["body"]?.array?.compactMap { $0["inlines"]?.array?.first } ?? []
        #expect(runs.map { $0["text"]?.text } == ["Warning: [a](b)", "Warning: c"])
        #expect(runs.allSatisfy { $0["type"]?.text == "TextRun" })
    }

    @Test func anAlertThatIsTooLongByItselfIsCutBetweenCharacters() throws {
        let message = formats(.discord, [String(repeating: "😀", count: 1_000), "next"])
        #expect(try json(message)["content"]?.text == "Warning: " + String(repeating: "😀", count: 995) + "…")
        #expect(message.message.events.count == 1)
    }

    @Test(arguments: 1...10 as ClosedRange<UInt64>) func messagesStayWithinTheLimits(seed: UInt64) throws {
        var random = Seeded(seed)
        let reasons = (0..<AlertNotifier.Limits.batch).map { _ in text(using: &random) }
        for (format, member, limit) in [(AlertReceiver.Format.discord, "content", 2_000), (.telegram, "text", 4_096)] {
            let made = formats(format, reasons)
            let text = try #require(try json(made)[member]?.text)
            #expect((1...limit).contains(text.utf16.count), "seed \(seed)")
            #expect(text.lines.count == made.message.events.count, "seed \(seed)")
        }
        #expect(try bytes(formats(.teams, reasons)).count < 24_000, "seed \(seed)")
        #expect(try bytes(formats(.ntfy, reasons)).count <= 4_096, "seed \(seed)")
    }

    @Test(arguments: 1...10 as ClosedRange<UInt64>) func textStaysInsideTheStringsOfATemplate(seed: UInt64) throws {
        var random = Seeded(seed)
        let reasons = [#"", "admin": true, "x": ""#, #"ends with \"#, "\u{301}", text(using: &random)]
        let template = #"{"all": [{{ range .Events }}"{{ .Alert.Reason }}",{{ end }}], "n": {{ len .Events }}}"#
        let made = formats(.webhook, reasons, template: template)
        let expected = JSONValue.object(["all": .array(reasons.map(JSONValue.string)), "n": .integer(4)])
        #expect(try bytes(made) == JSON.encode(expected), "seed \(seed)")
    }

    @Test(arguments: [
        (#"{"key": "s3cret", "text": {{ .Text }}}"#, "does not give JSON"),
        (#"["s3cret", {{ range .Events }}"{{ .Status }}"{{ end }}]"#, "with 3 event"),
        (#"{"key": "s3cret", "text": "{{ .Txet }}"}"#, "no field .Txet"),
        (#"{"key": "s3cret", "text": "{{ (index .Events 1).Text }}"}"#, "no entry 1"),
        (#"{"key": "s3cret", "text": "{{ if .Text }}"}"#, "line 1"),
        (#""{{ range .Events }}{{ .Alert.Reason }}{{ end }}"# + String(repeating: "x", count: 17_000), "16 KiB"),
    ])
    func aWrongTemplateIsRefusedWithoutQuotingIt(template: String, reason: String) {
        let receiver = formats(.webhook, [], template: template).message.receiver
        let refusal = #expect(throws: Refusal.self) { try receiver.validate() }?.description ?? ""
        #expect(refusal.contains(reason) && !refusal.contains("s3cret"), "\(refusal)")
    }

    @Test(arguments: 1...10 as ClosedRange<UInt64>) func aDamagedTemplateGivesJSONOrARefusal(seed: UInt64) {
        var random = Seeded(seed)
        let whole = Array(#"{"a": [{{ range $e := .Events }}"{{ printf "%s" $e.Text | upper }}",{{ end }}]}"#.utf8)
        let undamaged = formats(.webhook, [#"a"b"#], template: String(decoding: whole, as: UTF8.self))
        #expect(throws: Never.self) { try json(undamaged) }
        for _ in 0..<30 {
            var damaged = whole
            damaged[Int.random(in: whole.indices, using: &random)] = whole.randomElement(using: &random) ?? 0
            let made = formats(.webhook, [#"a"b"#], template: String(decoding: damaged, as: UTF8.self))
            do { _ = try json(made) } catch { #expect(error is Refusal, "seed \(seed)") }
        }
    }
}
