/// Replaces the tasks of services.
enum ServiceRestart: Command {
    static let syntax = Syntax(
        path: ["service", "restart"], summary: "Replace the tasks of services, following their update policies",
        positionals: [.init("SERVICE", "Service name, ID or ID prefix", .many)], options: ConvergenceWait.options,
        notes: [
            "This is 'clusterctl service update SERVICE --force': the tasks get the image that its tag points to now."
        ],
        examples: [.init("clusterctl service restart web", "Restart a service")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        try await session.forEach(arguments.positionals) { name in
            var update = arguments
            update.positionals = [name]
            update.values["force"] = ["true"]
            try await ServiceUpdate.run(update, in: session)
        }
    }
}
