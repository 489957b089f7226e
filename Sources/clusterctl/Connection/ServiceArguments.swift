import Platform

/// Replaces the spellings of `ServiceSpelling` in a command line by the names that the daemon knows, before the command runs.
enum ServiceArguments {
    /// The commands whose `SERVICE` is any service of the cluster. Those of a stack search that stack, those of containers look for a
    /// container first, and the catalog has names of its own.
    private static let nouns = [
        "service", "job", "task", "route", "log", "timeline", "network", "backup", "volume", "explain",
    ]
    /// The commands whose `TASK` can also be a service.
    private static let taskCommands = [
        VolumeBind.syntax.path, VolumeRelease.syntax.path, TaskFailureCommand.syntax.path,
    ]

    static func resolving(_ given: Arguments, for syntax: Syntax, _ session: Session) async throws -> Arguments {
        var arguments = given
        let takesServices = nouns.contains(syntax.path[0])
        func resolve(_ word: String, takesTask: Bool = false) async throws -> String {
            let name = ServiceSpelling(word)
            guard let match = try await name.find(in: given.value("stack"), session) else { return name.unqualified }
            if takesTask, let task = match.task { return task }
            return match.isTaskName ? name.unqualified : match.name
        }
        for (index, word) in given.positionals.enumerated() {
            switch syntax.positionals[min(index, syntax.positionals.count - 1)].name {
            case "SERVICE" where takesServices: arguments.positionals[index] = try await resolve(word)
            case "SERVICE=N":
                guard case (let name, let count?) = word.split(at: "="), !name.isEmpty else { continue }
                arguments.positionals[index] = try await resolve(name) + "=" + count
            case "SERVICE|TASK" where takesServices, "TASK" where taskCommands.contains(syntax.path):
                arguments.positionals[index] = try await resolve(
                    word, takesTask: syntax.path != TaskFailureCommand.syntax.path)
            case "FROM" where syntax.path == NetworkExplain.syntax.path && word != "proxy":
                arguments.positionals[index] = try await resolve(word)
            case "TO:PORT" where syntax.path == NetworkExplain.syntax.path:
                guard case (let name, let port?) = word.split(at: ":"), !name.isEmpty else { continue }
                arguments.positionals[index] = try await resolve(name) + ":" + port
            // A plain word may be the name of a node or a stack.
            case "MATCH" where ServiceSpelling(word).isQualified:
                arguments.positionals[index] = try await ServiceSpelling(word).find(session)?.name ?? word
            // The daemon would take the slash for a part of the route.
            case "CONTAINER": arguments.positionals[index] = ServiceSpelling(word).unqualified
            default: break
            }
        }
        for option in syntax.options where takesServices && option.placeholder == "SERVICE" {
            for (index, word) in given.values(option.name).enumerated() {
                arguments.values[option.name]?[index] = try await resolve(word)
            }
        }
        return arguments
    }
}
