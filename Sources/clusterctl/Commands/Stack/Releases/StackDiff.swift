import APIClient
import Compose
import HTTP
import Model
import Platform
import Stacks

/// Compares two releases of a stack.
enum StackDiff: Command {
    static let syntax = Syntax(
        path: ["stack", "diff"], summary: "Show how two releases of a stack differ",
        positionals: [
            .init("STACK", "Name of the stack"), .init("RELEASE", "Number of the earlier release"),
            .init("RELEASE", "Number of the later release (default: the newest one)", .optional),
        ], notes: ["Values of variables are not shown."],
        examples: [.init("clusterctl stack diff shop 3 5", "Show what changed from release 3 to release 5")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let stack = arguments.positionals[0]
        let numbers = arguments.positionals.dropFirst().map { Int($0) }
        guard !numbers.contains(nil) else {
            throw arguments.usage("the releases must be numbers, as 'clusterctl stack releases' lists them")
        }
        let releases = try await session.engine.releases(of: stack)
        guard let newest = releases.last else { throw try await StackReleases.lack(of: stack, session) }
        let pair = try (numbers + [newest.number]).prefix(2).map { number in
            guard let release = releases.first(where: { $0.number == number }) else {
                throw Failure(
                    "the stack \(stack) has no release \(number ?? 0)",
                    hint: "Run 'clusterctl stack releases \(stack)' to list those that are kept.")
            }
            return release
        }
        let lines = try lines(
            from: try await session.engine.spec(of: pair[0]), to: try await session.engine.spec(of: pair[1]))
        for line in lines { session.console.line(Terminal.harmless(line)) }
        if lines.isEmpty {
            session.console.line("Releases \(pair[0].number) and \(pair[1].number) have the same settings")
        }
    }

    static func lines(from earlier: ReleaseSpec, to later: ReleaseSpec) throws -> [String] {
        var lines: [String] = []
        let commits = [earlier, later].map { $0.shortCommit ?? "none" }
        if commits[0] != commits[1] { lines.append("  commit \(commits[0]) -> \(commits[1])") }
        let (old, new) = (Set(objects(of: earlier.stack)), Set(objects(of: later.stack)))
        lines += objects(of: later.stack).filter { !old.contains($0) }.map { "+ \($0)" }
        let former = Dictionary(earlier.stack.services.map { ($0.name, pinned($0, in: earlier)) }) { first, _ in first }
        for service in later.stack.services {
            let differences =
                try former[service.name].map { try SpecDifference.list($0, pinned(service, in: later)) } ?? []
            guard !differences.isEmpty else { continue }
            lines += ["~ service \(service.name)"] + differences.map { "    \($0.path): \($0.text)" }
        }
        return lines + objects(of: earlier.stack).filter { !new.contains($0) }.map { "- \($0)" }
    }

    private static func objects(of stack: Stack) -> [String] {
        stack.networks.map { "network \($0.name)" } + stack.files.map(\.key)
            + stack.services.map { "service \($0.name)" }
    }

    /// The spec of a service with the beginning of its image's digest.
    private static func pinned(_ service: StackService, in release: ReleaseSpec) -> ServiceSpec {
        var spec = service.spec
        let digest = release.images[service.name]?.digest?.shortened
        spec.taskTemplate.containerSpec?.image =
            PinnedImage(name: service.spec.pinnedImage.name, digest: digest).description
        // These repeat the image and the number of replicas.
        for label in [Stack.imageLabel, Label.replicas.name] { spec.labels?[label] = nil }
        return spec
    }
}
