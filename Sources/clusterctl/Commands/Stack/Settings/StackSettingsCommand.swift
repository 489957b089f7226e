import APIClient
import Model
import Platform
import Stacks

/// Lists the settings in which a stack differs from its source.
enum StackSettingsCommand: Command {
    static let syntax = Syntax(
        path: ["stack", "settings"],
        summary: "List the settings that differ from a stack's files, commit or template, and where each comes from",
        positionals: [StackFileArguments.optionalName],
        notes: [
            "A setting comes from the override file, a command or the dashboard, a variable, a manual change, an automatic image update or scaling.",
            "The next deployment of the files reverts a manual change. The other settings persist.",
            "Values of secrets are not shown.",
        ],
        examples: [.init("clusterctl stack settings wiki", "Find out why wiki differs from its files")])

    static func run(_ given: Arguments, in session: Session) async throws {
        let stack = try StackFileArguments.naming(given).positionals[0]
        try StackFileArguments.checkName(stack)
        let releases = try await session.engine.releases(of: stack)
        guard let release = releases.basis else { throw try await StackReleases.lack(of: stack, session) }
        if let note = releases.halfDeployedNote {
            session.console.warn(of: [note, "the changes of an unfinished release are listed as manual changes"])
        }
        let rows = try await session.engine.differingSettings(of: release).map { setting in
            let cells = [setting.service ?? "", setting.setting, setting.origin.rawValue, setting.value ?? "(secret)"]
            return Listing.Row(
                cells: cells.map(Terminal.harmless), object: try JSONValue(encoding: setting), id: setting.setting)
        }
        var listing = Listing(
            ["SERVICE": "Service", "SETTING": "Setting", "ORIGIN": "Origin", "VALUE": "Value"], rows: rows)
        listing.wholeFields = ["Service", "Setting"]
        try session.show(listing)
    }
}
