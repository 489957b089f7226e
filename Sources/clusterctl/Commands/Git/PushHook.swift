import APIClient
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
            return session.console.line("Nothing is deployed: only branches are, and tags are not kept")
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
            guard await deployment.git.commit("refs/heads/\(branch.name)") == branch.old else {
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
                try await deployment.run(source, settings, variables: settings.stack.variables)
            } else {
                try await deployPreview(source, of: branch.name, settings.stack)
            }
        }
    }

    private func deployPreview(_ source: StackRelease.Source, of branch: String, _ parent: StackSettings) async throws {
        let name = PreviewName.make(of: stack, branch: branch)
        let seconds = parent.previewSeconds ?? 0
        // The time counts from the end of the deployment, and must not be over during it.
        let keep = { (time: Duration) in
            try await session.engine.editSettings(of: name) { settings in
                settings.labels = parent.labels
                settings.preview = .init(parent: stack, branch: branch, expiresAt: session.now + time)
            }
        }
        _ = try await keep(.seconds(seconds + 3_600))
        try await deployment.run(
            source, try await session.engine.settings(of: name), variables: parent.previewVariables)
        _ = try await keep(.seconds(seconds))
        session.console.line(
            "The preview \(name) goes with its branch, or in \(DurationText.human(.seconds(seconds)).firstLowercased)")
    }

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
