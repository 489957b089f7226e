import APIClient
import HTTP
import Model

/// Decides what happens to the files that a failed first start has left.
enum VolumeResolve: Command {
    static let syntax = Syntax(
        path: ["volume", "resolve"], summary: "Discard or accept the incomplete data of a failed first start",
        positionals: [
            .init("VOLUME", "The volume or directory with the data"),
            .init("TASK", "The ID of the task that has written it, as the error gives it"),
        ],
        options: [
            .flag("discard", "Delete the data before the next task starts, so that it initializes the volume again"),
            .flag("accept", "Start the next task on the data as it is"),
        ],
        notes: [
            "The choice applies only to the unfinished first start of this task. It never deletes the data of a later one.",
            "Before --discard, stop the service or correct the cause. Otherwise its next task repeats the failure.",
        ],
        examples: [.init("clusterctl volume resolve --discard shop_db k3v9x0q2m7ad", "Initialize a database again")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        guard arguments.flag("discard") != arguments.flag("accept") else {
            throw arguments.usage("give either --discard or --accept")
        }
        let (source, task) = (arguments.positionals[0], arguments.positionals[1])
        guard task.utf8.count >= FirstStart.idLength else {
            throw arguments.usage("TASK must have the first \(FirstStart.idLength) characters of the task's ID")
        }
        let choice: FirstStart.Choice = arguments.flag("discard") ? .discard : .accept
        try await session.engine.call(
            .post, ["cluster", "volumes", "replace"], json: choice.replacement(of: source, taskID: task))
        let verb = choice == .discard ? "deletes" : "starts on"
        session.console.line("the next task \(verb) the data in \(source), if the first start of \(task) has left it")
    }
}
