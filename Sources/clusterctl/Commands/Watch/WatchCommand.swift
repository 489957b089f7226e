import APIClient
import HTTP
import Platform

/// A command that waits for changes, as `consul watch` does.
protocol WatchCommand: Command {
    static func query(_ arguments: Arguments) throws -> DiscoveryQuery
    /// The JSON that is shown for an answer of the API.
    static func shown(_ body: [UInt8]) throws -> [UInt8]
}

extension WatchCommand {
    static func shown(_ body: [UInt8]) throws -> [UInt8] { body }

    static func describing(
        _ noun: String, _ what: String, positionals: [Syntax.Positional] = [], options: [Syntax.Option] = [],
        examples: [Syntax.Example] = []
    ) -> Syntax {
        Syntax(
            path: ["watch", noun], summary: "Run a command whenever \(what)", positionals: positionals,
            options: options + [.value("count", "NUMBER", "Exit after this number of results")],
            trailing: "COMMAND ARG...",
            notes: [
                "COMMAND runs once at the beginning and once for each change. It gets JSON on its standard input, in the format of "
                    + "'consul watch', and its index in $CONSUL_INDEX. Several changes while it runs lead to one more run. "
                    + "Without COMMAND the JSON is printed, each time on one line.",
                "If COMMAND fails, a message is printed and the watch continues.",
            ], examples: examples)
    }

    static func run(_ arguments: Arguments, in session: Session) async throws {
        var left = try arguments.integer("count", in: 1...Int.max) ?? .max
        var follower = QueryFollower(try query(arguments), engine: session.engine) { session.console.warn($0) }
        while left > 0 {
            let answer = try await follower.next()
            let json = try shown(answer.body)
            left -= 1
            guard !arguments.trailing.isEmpty else {
                try show(json, session)
                continue
            }
            let status = try await LocalProgram.run(
                arguments.trailing, variables: ["CONSUL_INDEX": "\(answer.index)"], input: json + [UInt8(ascii: "\n")])
            if status != .exited(0) { session.console.warn("\(arguments.trailing[0]) failed: \(status)") }
        }
    }

    private static func show(_ json: [UInt8], _ session: Session) throws {
        guard case .template(let template) = session.format else {
            return session.console.write(json + [UInt8(ascii: "\n")], to: .output)
        }
        let value = try HTTPJSON.decode(JSONValue.self, from: json)
        for object in value.array ?? [value] {
            session.console.line(try template.line(streaming: object, isHarmless: true))
        }
    }
}
