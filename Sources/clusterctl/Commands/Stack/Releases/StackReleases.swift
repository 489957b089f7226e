import APIClient
import HTTP
import Model
import Platform
import Stacks

/// Lists the releases of a stack.
enum StackReleases: Command {
    static let syntax = Syntax(
        path: ["stack", "releases"], summary: "List the last releases of a stack",
        positionals: [StackFileArguments.optionalName],
        notes: [
            "The last ten releases are kept, with their images, secrets and configs, and always the last one that worked.",
            "With --format json, the output also has the digests of the images and the full reason for a failure.",
        ])

    static func run(_ given: Arguments, in session: Session) async throws {
        let arguments = try StackFileArguments.naming(given)
        let stack = arguments.positionals[0]
        let releases = try await session.engine.fetch([Fetched<StackRelease>].self, EngineClient.releases(of: stack))
        guard !releases.isEmpty else { throw try await lack(of: stack, session) }
        try session.show(listing(releases, now: session.now))
    }

    /// Why a stack has no releases.
    static func lack(of stack: String, _ session: Session) async throws -> Failure {
        _ = try await StackServiceNames.load(stack, session)
        return Failure(
            "the stack \(stack) has no releases", hint: "Its next 'clusterctl stack deploy' makes the first one.")
    }

    static func listing(_ releases: [Fetched<StackRelease>], now: Timestamp) -> Listing {
        Listing(
            [
                "RELEASE": "Release", "CREATED": "Created", "CHANGE": "Change", "COMMIT": "Commit", "BY": "By",
                "STATE": "State",
                "NOTE": "Note",
            ],
            rows: releases.reversed().map { release in
                let value = release.value
                let note =
                    value.state == .replaced
                    ? value.successor.map { "by \($0)" } : value.failure?.cut(byte: "\n").before.description
                let cells = [
                    "\(value.number)", DurationText.ago(value.createdAt, now: now), value.reason,
                    value.shortCommit ?? "", value.author ?? "", value.state.rawValue, note ?? "",
                ]
                return .init(cells: cells.map(Terminal.harmless), object: release.raw, id: "\(value.number)")
            })
    }
}
