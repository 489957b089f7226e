import APIClient
import Compose
import HTTP
import Model
import Platform
import Stacks

/// Returns a stack to an earlier release.
enum StackRollback: Command {
    static let syntax = Syntax(
        path: ["stack", "rollback"], summary: "Return a stack to an earlier release",
        positionals: [.init("STACK", "Name of the stack")],
        options: [
            .value("to", "N", "Release to return to (default the last one that worked before the newest)"),
            .flag("plan", "Show what would change, without changing anything"),
        ] + ConvergenceWait.options,
        notes: [
            "A rollback is a new release with the settings, images, secrets and configs of the earlier one. Services that later "
                + "releases have added are removed.",
            "It restores no data, and runs no finished job again.",
        ],
        examples: [
            .init("clusterctl stack rollback shop --to 3 --plan", "Show what a return to release 3 would change")
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let stack = arguments.positionals[0]
        let path = ["cluster", "stacks", stack, "rollback"]
        var query: [(String, String?)] = try arguments.integer("to", in: 1...Int.max).map { [("to", "\($0)")] } ?? []
        if try await session.engine.releases(of: stack).isEmpty {
            throw try await StackReleases.lack(of: stack, session)
        }
        let release = try await session.engine.fetch(ReleaseSpec.self, path, query: query)
        let check = try await StackCheck.passed(by: release, session.engine) { try release.changes(from: $0) }
        session.console.warn(of: check.changes.warnings)
        guard !arguments.flag("plan") else {
            let commit = release.source.map { ", commit \($0.commit.prefix(8))" } ?? ""
            let lines =
                [release.reason + commit]
                + StackChangesView.lines(namingImages(check.changes, of: release), prunes: true) + notes(on: release)
            for line in lines { session.console.line(Terminal.harmless(line)) }
            return
        }
        if !arguments.flag("quiet") { for line in [release.reason] + notes(on: release) { session.console.line(line) } }
        if let timeout = try arguments.nanoseconds("timeout") { query.append(("timeout", "\(timeout)")) }
        let progress = try await session.engine.fetch(ReleaseProgress.self, path, query: query, method: .post)
        try await ReleaseFollower(arguments, session).follow(progress)
    }

    /// The changes with the digests of the images that they return to.
    private static func namingImages(_ changes: StackChanges, of release: ReleaseSpec) -> StackChanges {
        var changes = changes
        for (index, change) in changes.services.enumerated() {
            guard let place = change.differences.firstIndex(where: { $0.path == "ContainerSpec.Image" }),
                let former = change.existing?.spec.pinnedImage, let wanted = release.images[change.service.name]
            else { continue }
            let images = [former, PinnedImage(wanted.name)].map {
                PinnedImage(name: $0.name, digest: $0.digest?.shortened).description
            }
            changes.services[index].differences[place].text = images.joined(separator: " -> ")
        }
        return changes
    }

    /// The limits of a rollback.
    static func notes(on release: ReleaseSpec) -> [String] {
        let jobs = release.oneTimeServices
        return ["No data is restored: volumes stay as they are."]
            + (jobs.isEmpty ? [] : ["Jobs do not run again: \(jobs.joined(separator: ", "))."])
    }
}
