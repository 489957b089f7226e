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
        path: ["alert", "receiver"], summary: "Manage receivers, the notification channels for alerts",
        positionals: [.init("ACTION", "add, ls or rm"), .init("NAME", "Receiver name", .optional)],
        options: [
            .value("type", "TYPE", "\(formats.joined(separator: ", ")) (default webhook)"),
            .value("url", "URL", "Where to send: https://..., or for mail smtp://HOST:PORT or smtps://HOST:PORT"),
            .value("url-file", "FILE", "Read the URL from a file, or with - from standard input"),
            .value("user", "NAME", "User name for authentication"),
            .value("password-file", "FILE", "File with the user's password, or without --user with a bearer token"),
            .value("from", "ADDRESS", "Sender address of emails"),
            .repeated("to", "ADDRESS", "Recipient of emails, or the ID of a Telegram chat"),
            .value("greeting", "HOSTNAME", "Host name for the SMTP greeting (default the manager's full host name)"),
            .value("template-file", "FILE", "Go template for the JSON body of a webhook"),
            .repeated("stack", "NAME", "Send only notifications about this stack"),
            .repeated("news", "releases|drills", "Also send the results of releases or drills (restore tests)"),
            .value("severity", "warning|critical", "Lowest severity to send (default warning)"),
        ],
        notes: [
            "add replaces a receiver of the same name. The password, the template and the path of the URL are never shown again.",
            "A receiver of the type ping gets no alerts, but a request every minute. "
                + "Use it with a heartbeat monitor that notifies you when the requests stop.",
        ],
        examples: [
            .init("clusterctl alert receiver add chat --type slack --url-file slack.url", "Post to a channel"),
            .init(
                "clusterctl alert receiver add shop --type discord --url-file discord.url --stack shop --news releases",
                "Notify a team about its stack"),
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
                Listing.Row(cells: cells(of: row.value), object: row.raw, id: row.value.name)
            }
            let columns: KeyValuePairs = [
                "NAME": "Name", "TYPE": "Type", "ADDRESS": "Address", "SEVERITY": "Severity", "STACKS": "Stacks",
                "NEWS": "News", "STATUS": "Status",
            ]
            try session.show(Listing(columns, rows: rows))
        case ("ls", _): throw arguments.usage("ls takes no name")
        case ("add", nil), ("rm", nil):
            throw arguments.usage("\(arguments.positionals[0]) needs the name of a receiver")
        default: throw arguments.usage("ACTION must be add, ls or rm")
        }
    }

    private static func cells(of receiver: AlertReceiver) -> [String] {
        let address = receiver.to?.joined(separator: ", ") ?? receiver.url
        let severity = (receiver.severity ?? .warning).rawValue
        let stacks = receiver.stacks?.joined(separator: ", ") ?? "all"
        let news = (receiver.news ?? []).map(\.rawValue).joined(separator: ", ")
        let status = receiver.failure.map { "failing: \($0)" } ?? "ok"
        let selection = receiver.format == .ping ? ["", "", ""] : [severity, stacks, news]
        return [receiver.name, receiver.format.rawValue, address] + selection + [status]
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
        receiver.greeting = arguments.value("greeting")
        receiver.template = try content(of: "template-file")
        if arguments.flag("stack") { receiver.stacks = arguments.values("stack") }
        let news = Set(arguments.values("news").flatMap { $0.split(byte: ",").map(String.init) })
        let known = AlertReceiver.News.allCases.filter { news.contains($0.rawValue) }
        guard known.count == news.count else { throw arguments.usage("--news must be releases or drills") }
        receiver.news = known.isEmpty ? nil : known
        return receiver
    }
}
