import APIClient
import Model

/// The bodies for chat services. `AlertMessage.lines` are escaped and within the limits already.
extension AlertFormats {
    /// Discord's flag `SUPPRESS_EMBEDS`.
    private static let withoutPreviews: Int64 = 1 << 2

    var slack: JSONValue { .object(["text": .string(message.text), "mrkdwn": .bool(false)]) }

    /// "Execute Webhook" of Discord's API. The empty list keeps `@everyone` in a task's error from notifying anybody.
    var discord: JSONValue {
        .object([
            "content": .string(message.text), "allowed_mentions": .object(["parse": .array([])]),
            "flags": .integer(Self.withoutPreviews),
        ])
    }

    /// `sendMessage` of Telegram's Bot API. Without a `parse_mode` the text has no markup.
    var telegram: JSONValue {
        .object([
            "chat_id": .string(message.receiver.to?.first ?? ""), "text": .string(message.text),
            "link_preview_options": .object(["is_disabled": .bool(true)]),
        ])
    }

    /// An Adaptive Card for the webhook of a Teams workflow. Teams reads Markdown in a `TextBlock`, but not in a `TextRun`.
    var teams: JSONValue {
        let blocks = zip(message.events, message.lines).map { event, line -> JSONValue in
            let isCritical = event.endedAt == nil && event.alert.severity == .critical
            let run = ["type": "TextRun", "text": line, "color": isCritical ? "attention" : "default"]
            return .object([
                "type": .string("RichTextBlock"), "inlines": .array([.object(run.mapValues(JSONValue.string))]),
            ])
        }
        let card = JSONValue.object([
            "$schema": .string("http://adaptivecards.io/schemas/adaptive-card.json"), "type": .string("AdaptiveCard"),
            "version": .string("1.2"), "body": .array(blocks), "msteams": .object(["width": .string("Full")]),
        ])
        let attachment = JSONValue.object([
            "contentType": .string("application/vnd.microsoft.card.adaptive"), "contentUrl": .null, "content": card,
        ])
        return .object(["type": .string("message"), "attachments": .array([attachment])])
    }
}
