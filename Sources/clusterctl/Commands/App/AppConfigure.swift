import APIClient
import HTTP
import Model
import Platform

/// Shows or changes the settings of the cluster for templates and newer images.
enum AppConfigure: Command {
    static let syntax = Syntax(
        path: ["app", "configure"],
        summary: "Show or change the source of templates, and the daily check for newer images",
        options: [
            .value("templates", "WHERE", "A public git URL, a directory that exists on all managers, or default"),
            .value("daily-look", "on|off", "Whether the cluster checks for newer images once a day (default on)"),
        ], notes: ["Managers fetch the templates only on demand."])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let looksDaily = try arguments.choice("daily-look", of: ["on", "off"]).map { $0 == "on" }
        let templates = arguments.value("templates").map { $0 == "default" ? AppSettings.defaultTemplates : $0 }
        let settings = try await Retry.outOfSequence {
            var settings = try await session.engine.fetch(AppSettings.self, ["cluster", "apps"])
            guard looksDaily != nil || templates != nil else { return settings }
            settings.templates = templates ?? settings.templates
            settings.looksDaily = looksDaily ?? settings.looksDaily
            try await session.engine.call(.post, ["cluster", "apps"], json: settings)
            return settings
        }
        guard case .table = session.format else { return try session.show([try JSONValue(encoding: settings)]) }
        session.console.write(
            TextLayout.aligned([
                ("Templates:", Terminal.harmless(settings.templates)),
                ("Daily look:", settings.looksDaily ? "on" : "off"),
                ("Last daily look:", settings.lookedAt.map { "\(Timestamp(seconds: $0.seconds))" } ?? "never"),
            ]))
    }
}
