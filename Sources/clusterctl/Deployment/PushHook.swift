import APIClient
import Glibc
import Model
import Platform
import Stacks

/// Git's `pre-receive` hook: it deploys each pushed branch, and refuses the push if that fails.
struct PushHook {
    /// Branches of one push. More than that are `git push --all` by mistake.
    private static let mostBranches = 5

    let stack: String
    let deployment: CommitDeployment

    private var session: Session { deployment.session }

    /// - Parameter updates: lines of `OLD NEW REF`.
    func run(_ updates: String) async throws {
        let branches = updates.split(byte: "\n").map { $0.split(byte: " ").map(String.init) }.compactMap { words in
            words.count == 3
                ? words[2].after(bytes: "refs/heads/").map {
                    (name: String($0), old: Self.commit(words[0]), new: Self.commit(words[1]))
                } : nil
        }
        guard !branches.isEmpty else {
            return session.console.line("Nothing is deployed: only branches can be deployed, and tags are not stored")
        }
        guard branches.count <= Self.mostBranches else {
            throw Failure("a push can have up to \(Self.mostBranches) branches")
        }
        let settings = try await session.engine.settings(of: stack)
        guard settings.stack.preview == nil else {
            throw Failure("\(stack) is a preview", hint: "Push its branch to the stack that it belongs to.")
        }
        let last = try await session.engine.releases(of: stack).last { $0.source?.branch != nil }?.source?.branch
        let main = settings.stack.branch ?? last ?? (branches.map(\.name) == ["master"] ? "master" : "main")
        // All branches are checked before the first one is deployed.
        for branch in branches {
            if branch.name == main {
                guard branch.new != nil else {
                    throw Failure(
                        "the branch \(main) deploys \(stack)", hint: "Run 'clusterctl stack rm \(stack)' to remove it.")
                }
            } else if settings.stack.previewSeconds == nil, branch.new != nil {
                throw Failure(
                    "only the branch \(main) deploys \(stack)",
                    hint:
                        "Push with 'git push REMOTE \(branch.name):\(main)', or see --branch and --previews of 'clusterctl stack configure'."
                )
            }
            // Git checks this only after the hook.
            let present = await deployment.git.commit("refs/heads/\(branch.name)")
            guard present == branch.old else {
                if present == branch.new {
                    throw Failure("another push has just deployed this commit, and nothing is left to do")
                }
                throw Failure("another push has changed \(branch.name) in the meantime", hint: "Push again.")
            }
        }
        for branch in branches {
            guard let commit = branch.new else {
                try await removePreview(of: branch.name)
                continue
            }
            let source = StackRelease.Source(commit: commit, branch: branch.name)
            if branch.name == main {
                try await deploy(source, replacing: branch.old, as: stack)
            } else {
                try await deployment.withPreview(of: branch.name, in: settings.stack) {
                    try await deploy(source, replacing: branch.old, as: $0)
                }
            }
        }
    }

    /// Deploys a pushed commit, unless it would take the place of a commit that the pusher has not seen. Git checks that only for
    /// commits that this manager had at the beginning of the push.
    ///
    /// - Parameter old: the commit that git has shown to the pusher.
    private func deploy(_ source: StackRelease.Source, replacing old: String?, as stack: String) async throws {
        try await deployment.run(as: stack) { releases, isRepeated in
            // A release that hangs is meant to be replaced.
            let settled = releases.filter { !$0.isUnderWay || session.now - $0.createdAt < GitHost.patience }
            guard let running = settled.current?.source, running.branch == source.branch, running.commit != old,
                isRepeated || !Self.isUnchecked,
                (try? await deployment.git.run([
                    "merge-base", "--is-ancestor", "--end-of-options", running.commit, source.commit,
                ])) == nil
            else { return source }
            throw Failure(
                "\(stack) runs the commit \(running.commit.prefix(8)), which your branch does not contain",
                hint: "Merge that commit, or replace it with 'git push --force -o force'.")
        }
    }

    /// The values of `git push -o`.
    static var options: [String] {
        (0..<(variable("GIT_PUSH_OPTION_COUNT").flatMap { UInt($0) } ?? 0)).compactMap {
            variable("GIT_PUSH_OPTION_\($0)")
        }
    }

    /// Whether the push has the option `force`, or comes from a shallow clone, which has no history to check.
    private static var isUnchecked: Bool { options.contains("force") || variable("MARTLET_SHALLOW") == "1" }

    private static func variable(_ name: String) -> String? { getenv(name).map { String(cString: $0) } }

    private func removePreview(of branch: String) async throws {
        let name = PreviewName.make(of: stack, branch: branch)
        let preview = try await session.engine.settings(of: name).stack.preview
        guard preview?.parent == stack, preview?.branch == branch else {
            return session.console.line("The branch \(branch) has no preview")
        }
        try await StackRemove.remove(name, .seconds(120), session)
    }

    /// Nil for the ID that stands for no commit.
    private static func commit(_ id: String) -> String? { id.utf8.allSatisfy { $0 == UInt8(ascii: "0") } ? nil : id }
}
