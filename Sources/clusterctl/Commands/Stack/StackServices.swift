import Model

/// Lists the services of a stack.
enum StackServices: Command {
    static let syntax = Syntax(
        path: ["stack", "services"], summary: "List the services of a stack",
        positionals: [StackFileArguments.optionalName], options: [.flag("quiet", short: "q", "Print only IDs")])

    static func run(_ given: Arguments, in session: Session) async throws {
        let arguments = try StackFileArguments.naming(given)
        let listing = ServiceList.listing(try await StackServiceNames.load(arguments.positionals[0], session))
        if arguments.flag("quiet") { session.console.write(listing.ids) } else { try session.show(listing) }
    }
}
