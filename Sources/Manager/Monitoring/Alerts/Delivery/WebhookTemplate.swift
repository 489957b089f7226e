import APIClient
import ControlAPI
import GoTemplate
import Model
import Planning
import Platform

/// A user's Go template for the JSON body of a webhook. Every value that it prints is escaped for a JSON string. Pure.
struct WebhookTemplate {
    enum Limits {
        static let textBytes = 16 << 10
        static let outputBytes = 512 << 10
        static let work = 16 << 20
    }

    private static let dialect = TemplateDialect(
        functions: TemplateFunction.dockerTexts, outputBytes: Limits.outputBytes, work: Limits.work
    ) { value in
        (try? value.printed()).map { String(JSON.quoted($0).unicodeScalars.dropFirst().dropLast()) }
    }

    let text: String

    /// The body for a message. It is encoded again, which drops the comma that a `range` leaves behind the last element.
    ///
    /// - Throws: `Refusal` that does not quote the output, because that may hold a key.
    func body(for message: AlertMessage, clusterID: String) throws(Refusal) -> [UInt8] {
        let fields: [String: TemplateValue] = [
            "Cluster": .text(clusterID), "Title": .text(message.title), "Text": .text(message.text),
            "Severity": .text(message.severity?.rawValue ?? ""), "Events": .list(message.events.map(Self.value)),
        ]
        let output: String
        do { output = try TextTemplate(text, Self.dialect).render(dot: .record(fields)) } catch {
            throw Refusal(.invalid, "the template has an error in \(error)")
        }
        guard let body = try? JSON.encode(JSON.decode(JSONValue.self, from: Array(output.utf8))) else {
            throw Refusal(
                .invalid,
                #"the template does not give JSON for a message with \#(message.events.count) event(s). "#
                    + #"Put text between quotes, as in {"text": "{{ .Text }}"}, and a comma after each element"#)
        }
        return body
    }

    /// Renders sample messages: each kind of event alone, and all in one.
    func check(for receiver: AlertReceiver) throws(Refusal) {
        guard text.utf8.count <= Limits.textBytes else {
            throw Refusal(.invalid, "a template has up to \(Limits.textBytes >> 10) KiB")
        }
        let stack = Alert.Object("stack", name: "shop", stack: "shop")
        let events: [AlertMessage.Event] = [
            .init(alert: Alert(.nodeDown, .critical, about: .cluster, reason: "a", advice: ("b", "c")), endedAt: nil),
            .init(alert: Alert(.drillFailed, about: stack, reason: "a"), endedAt: .zero),
            .init(alert: Alert(kind: AlertReceiver.News.releases.kind, about: stack, reason: "a"), endedAt: .zero),
        ]
        for sample in events.map({ [$0] }) + [events] {
            _ = try body(for: AlertMessage(receiver: receiver, events: sample), clusterID: "c")
        }
    }

    private static func value(of event: AlertMessage.Event) -> TemplateValue {
        let (alert, object) = (event.alert, event.alert.object)
        let subject = ["Type": object.type, "ID": object.id, "Name": object.name, "Stack": object.stack ?? ""]
        var fields = [
            "ID": alert.id, "Kind": alert.kind, "Severity": alert.severity.rawValue, "Since": "\(alert.since)",
            "Reason": alert.reason, "Action": alert.action ?? "", "Command": alert.command ?? "",
        ].mapValues(TemplateValue.text)
        fields["Object"] = .record(subject.mapValues(TemplateValue.text))
        return .record([
            "Status": .text(event.status), "EndedAt": .text(event.endedAt?.description ?? ""),
            "Text": .text(event.text), "Alert": .record(fields),
        ])
    }
}
