import APIClient
import HTTP
import Model
import Platform

/// Adds, lists and removes the receivers of alerts.
enum AlertReceivers: Command {
    static let path = ["cluster", "alerts", "receivers"]

    private static let fileBytes = 16 << 10
    private static let formats = AlertReceiver.Format.allCases.map(\.rawValue)

    static let syntax = Syntax(
        path: ["alert", "receiver"], summary: "Manage the addresses that alerts are sent to",
        positionals: [.init("ACTION", "add, ls or rm"), .init("NAME", "Receiver name", .optional)],
        options: [
            .value("type", "TYPE", "\(formats.joined(separator: ", ")) (default webhook)"),
            .value("url", "URL", "Where to send: https://..., or for mail smtp://HOST:PORT or smtps://HOST:PORT"),
            .value("url-file", "FILE", "Read the URL from a file, or with - from standard input"),
            .value("user", "NAME", "User for the login"),
            .value("password-file", "FILE", "File with the user's password, or without --user with a bearer token"),
            .value("from", "ADDRESS", "Sender of mails"),
            .repeated("to", "ADDRESS", "Recipient of mails"),
            .value("severity", "warning|critical", "The lowest severity that it gets (default warning)"),
        ],
        notes: [
            "add replaces a receiver of the same name. The password, and the path of the URL, are never shown again.",
            "A receiver of the type ping gets no alerts, but a request every minute. Use it with a service that tells you when "
                + "the requests stop.",
        ],
        examples: [
            .init("clusterctl alert receiver add chat --type slack --url-file slack.url", "Post to a channel"),
            .init(
                "clusterctl alert receiver add ops --type mail --url smtp://mail.example.com --from martlet@example.com "
                    + "--to ops@example.com", "Send mail through a relay"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        switch (arguments.positionals[0], arguments.positionals.dropFirst().first) {
        case ("add", let name?):
            try await session.engine.call(.post, path, json: try receiver(named: name, from: arguments))
            session.console.line("\(name) added. Try it with 'clusterctl alert test \(name)'")
        case ("rm", let name?):
            try await session.engine.call(.delete, path + [name])
            session.console.line(name)
        case ("ls", nil):
            let rows = try await session.engine.fetch([Fetched<AlertReceiver>].self, path).map { row in
                let receiver = row.value
                let cells = [
                    receiver.name, receiver.format.rawValue, receiver.to?.joined(separator: ", ") ?? receiver.url,
                    receiver.format == .ping ? "" : (receiver.severity ?? .warning).rawValue,
                    receiver.failure.map { "failing: \($0)" } ?? "ok",
                ]
                return Listing.Row(cells: cells, object: row.raw, id: receiver.name)
            }
            let columns: KeyValuePairs = [
                "NAME": "Name", "TYPE": "Type", "ADDRESS": "Address", "SEVERITY": "Severity", "STATUS": "Status",
            ]
            try session.show(Listing(columns, rows: rows))
        case ("ls", _): throw arguments.usage("ls takes no name")
        case ("add", nil), ("rm", nil):
            throw arguments.usage("\(arguments.positionals[0]) needs the name of a receiver")
        default: throw arguments.usage("ACTION must be add, ls or rm")
        }
    }

    private static func receiver(named name: String, from arguments: Arguments) throws -> AlertReceiver {
        func content(of option: String) throws -> String? {
            try arguments.value(option).map { try Upload.text(of: $0, upTo: fileBytes).trimmed }
        }
        guard arguments.flag("url") != arguments.flag("url-file") else {
            throw arguments.usage("give --url or --url-file")
        }
        let format = try arguments.choice("type", of: formats).flatMap(AlertReceiver.Format.init) ?? .webhook
        var receiver = AlertReceiver(
            name: name, format: format, url: try arguments.value("url") ?? content(of: "url-file") ?? "")
        (receiver.user, receiver.password) = (arguments.value("user"), try content(of: "password-file"))
        (receiver.from, receiver.to) = (arguments.value("from"), arguments.flag("to") ? arguments.values("to") : nil)
        receiver.severity = try arguments.choice("severity", of: Alert.Severity.allCases.map(\.rawValue))
            .flatMap(Alert.Severity.init)
        return receiver
    }
}
