import APIClient
import Model
import Platform
import Stacks

/// Shows or changes how git deploys a stack.
enum StackConfigure: Command {
    static let syntax = Syntax(
        path: ["stack", "configure"], summary: "Show or change how git deploys a stack",
        positionals: [.init("STACK", "Name of the stack, which need not exist yet")],
        options: [
            .value(
                "branch", "NAME",
                "Branch that deploys the stack (default that of the last push, at first main or master)"),
            .repeated("label", short: "l", "KEY=VALUE", "Label for all objects of the stack, such as that of a team"),
            .repeated("label-rm", "KEY", "Label to remove"),
            .value(
                "previews", "DURATION",
                "Deploy other branches as previews, which stay this long after their last push; or off"),
            .value("follow", "URL", "Deploy the branch of this repository whenever it changes; or off"),
            .value(
                "token-file", "FILE",
                "With --follow: the access token whose rights the deployments have, or - for standard input"),
            .value("interval", "DURATION", "With --follow: time between two looks at the repository (default 1m)"),
        ],
        examples: [
            .init("clusterctl stack configure shop --previews 72h", "Give each pushed branch a preview for three days"),
            .init(
                "clusterctl stack configure shop --follow https://git.example.com/shop.git --token-file token.txt",
                "Follow the branch main"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let stack = arguments.positionals[0]
        try StackFileArguments.checkName(stack)
        let upstream = try upstream(arguments)
        try await session.engine.editSettings(of: stack) { settings in
            settings.branch = arguments.value("branch") ?? settings.branch
            settings.labels.merge(try arguments.pairs("label") ?? [:]) { $1 }
            if arguments.flag("label"), settings.claimant != nil { settings.claimant = "" }
            for label in arguments.values("label-rm") { settings.labels[label] = nil }
            if let text = arguments.value("previews") {
                settings.previewSeconds = text == "off" ? nil : try seconds("previews", arguments)
            }
            if arguments.flag("follow") { settings.upstream = upstream }
        }
        var settings = try await session.engine.settings(of: stack).stack
        (settings.variables, settings.previewVariables) = ([:], [:])
        guard case .table = session.format else { return try session.show([try JSONValue(encoding: settings)]) }
        session.console.write(TextLayout.aligned(rows(settings).map { ($0 + ":", Terminal.harmless($1)) }))
    }

    private static func upstream(_ arguments: Arguments) throws -> StackSettings.Upstream? {
        guard let url = arguments.value("follow"), url != "off" else {
            guard !arguments.flag("token-file"), !arguments.flag("interval") else {
                throw arguments.usage("--token-file and --interval need --follow URL")
            }
            return nil
        }
        guard let file = arguments.value("token-file") else {
            throw arguments.usage("--follow needs --token-file. 'clusterctl token create' makes a token")
        }
        let token = try Upload.text(of: file, upTo: 4_096).trimmed
        guard AccessToken.parts(of: token) != nil else { throw Failure("\(file) does not hold an access token") }
        return .init(url: url, intervalSeconds: try seconds("interval", arguments) ?? 60, token: token)
    }

    private static func seconds(_ option: String, _ arguments: Arguments) throws -> Int? {
        try arguments.nanoseconds(option).map { Int($0 / 1_000_000_000) }
    }

    private static func rows(_ settings: StackSettings) -> [(String, String)] {
        let time = { (seconds: Int) in DurationText.exact(Int64(seconds) * 1_000_000_000) }
        if let preview = settings.preview {
            return [
                ("Preview of", "\(preview.parent), branch \(preview.branch)"), ("Removed at", "\(preview.expiresAt)"),
            ]
        }
        let rows: [(String, String?)] = [
            (
                "Branch",
                settings.branch
                    ?? (settings.upstream == nil ? "that of the last push, at first main or master" : "main")
            ),
            (
                "Labels",
                settings.labels.isEmpty ? nil : settings.labels.map { "\($0)=\($1)" }.sorted().joined(separator: ", ")
            ),
            ("Labels chosen by", settings.claimant.map { "token \($0)" }),
            ("Previews", settings.previewSeconds.map { "stay for \(time($0))" } ?? "off"),
            ("Follows", settings.upstream.map { "\($0.url), every \(time($0.intervalSeconds))" }),
            ("Last commit", settings.upstream?.commit), ("Problem", settings.upstream?.problem),
        ]
        return rows.compactMap { name, value in value.map { (name, $0) } }
    }
}
