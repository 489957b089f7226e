import APIClient
import HTTP
import Model

/// Decides what happens to the data of a mount that is going to get another source.
enum VolumeReplace: Command {
    static let syntax = Syntax(
        path: ["volume", "replace"],
        summary: "Allow services to mount another volume or directory in place of one with data",
        positionals: [
            .init("OLD", "The volume or directory that they mount now"),
            .init("NEW", "The volume or directory that the next deployment names"),
        ],
        options: [
            .flag(
                "copy",
                "Copy the files to NEW before the first task starts with it. NEW must be empty, or have a database's older files"
            ),
            .flag("empty", "Copy nothing. Tasks start with the contents of NEW"),
        ],
        notes: [
            "The choice applies to the next task of the service. OLD keeps its files.",
            "All services that write to OLD stop during the copy.",
        ],
        examples: [.init("clusterctl volume replace --copy shop_db shop_database", "Rename a volume")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        guard arguments.flag("copy") != arguments.flag("empty") else {
            throw arguments.usage("give either --copy or --empty")
        }
        let choice = VolumeReplacement(
            of: arguments.positionals[0], by: arguments.positionals[1], copies: arguments.flag("copy"))
        try await session.engine.call(.post, ["cluster", "volumes", "replace"], json: choice)
        session.console.line(
            choice.copies
                ? "the next task that mounts \(choice.next) stops the writers of \(choice.former), and copies its files. "
                    + "A task that is waiting for this choice does so now. If \(choice.next) has older files of a database, "
                    + "they stay there in the directory .martlet-old-TIME until you delete it"
                : "the next task that mounts \(choice.next) starts without the files of \(choice.former)")
    }
}
