import APIClient
import Model
import Platform
import Stacks

/// Lets a commit of a pull request run on a copy of the stack's data.
enum StackApprove: Command {
    /// A shorter beginning of an ID is too easy to match with another commit.
    private static let leastDigits = 12

    static let syntax = Syntax(
        path: ["stack", "approve"], summary: "Let a pull request run on a copy of the stack's data",
        positionals: [
            .init("STACK", "Name of a stack that has --preview-data copy"),
            .init(
                "COMMIT",
                "The commit that you have reviewed, at least \(leastDigits) digits (default list the commits that wait for approval)",
                .optional),
        ],
        notes: ["Each further commit of the pull request needs another approval."])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let stack = arguments.positionals[0]
        try StackFileArguments.checkName(stack)
        guard let prefix = arguments.positionals.dropFirst().first?.lowercased() else {
            let upstream = try await session.engine.settings(of: stack).stack.upstream
            return try session.show(
                listing((upstream?.waiting ?? [:]).filter { upstream?.approved?[$0.key] != $0.value }))
        }
        guard prefix.utf8.count >= leastDigits else {
            throw arguments.usage("COMMIT needs at least \(leastDigits) digits")
        }
        var branches: [String] = []
        try await session.engine.editSettings(of: stack) { settings in
            guard var upstream = settings.upstream,
                case let chosen = (upstream.waiting ?? [:]).filter({ $0.value.hasPrefix(bytes: prefix) }),
                Set(chosen.values).count == 1
            else {
                throw Failure(
                    "no pull request of \(stack) waits with the commit \(prefix)",
                    hint: "Run 'clusterctl stack approve \(stack)' to list those that wait.")
            }
            let open = (upstream.approved ?? [:]).filter {
                (upstream.pulls?[$0.key] ?? upstream.waiting?[$0.key]) != nil
            }
            upstream.approved = open.merging(chosen) { $1 }
            settings.upstream = upstream
            branches = chosen.keys.sorted()
        }
        for branch in branches {
            session.console.line("Approved. The leader deploys \(PreviewName.make(of: stack, branch: branch))")
        }
    }

    private static func listing(_ waiting: [String: String]) -> Listing {
        Listing(
            ["BRANCH": "Branch", "COMMIT": "Commit"],
            rows: waiting.sorted { $0.key < $1.key }.map { branch, commit in
                .init(
                    cells: [Terminal.harmless(branch), commit],
                    object: .object(["Branch": .string(branch), "Commit": .string(commit)]), id: commit)
            })
    }
}
