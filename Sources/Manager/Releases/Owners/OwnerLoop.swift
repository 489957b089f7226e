import APIClient
import ControlAPI
import Model
import Planning
import Platform
import Stacks
import Store

/// The leader's loop that gives existing stacks their owners. It changes no service.
struct OwnerLoop: Sendable {
    let api: ClusterAPI

    /// Runs until the term ends.
    func run() async {
        await ControlLoop(to: "name the owners of stacks", on: api.clock).run(watching: [Drill.self], in: api.store) {
            try await round()
            return nil
        }
    }

    func round() async throws {
        let snapshot = api.snapshot
        let stacks = Set(snapshot.all(Service.self) { $0.spec.drillID == nil }.compactMap(\.spec.stack))
        for stack in stacks.sorted() where snapshot.get(StackSettings.self, stack)?.owner == nil {
            try await api.update { try Self.adopt(stack, in: &$0) }
        }
        // The restore of a stack under a new name has failed, or the copy was removed.
        for record in snapshot.all(StackSettings.self, where: { $0.owner?.original != nil && !stacks.contains($0.id) })
        {
            try await api.update { transaction in
                let isUsed =
                    transaction.snapshot.contains(Drill.self) { $0.keptName == record.id && !$0.hasEnded }
                    || !transaction.snapshot.services(of: record.id).isEmpty
                if !isUsed { try transaction.retire(stack: record.id) }
            }
        }
    }

    /// Names the owner of a stack and of the images that it has built, and notes the rights of the author whose updates go on.
    private static func adopt(_ stack: String, in transaction: inout Transaction) throws {
        let snapshot = transaction.snapshot
        guard snapshot.get(StackSettings.self, stack)?.owner == nil, let owner = snapshot.presentOwner(of: stack) else {
            return
        }
        try transaction.setOwner(of: stack, to: owner)
        let built = snapshot.services(of: stack).filter { $0.spec.labels?[Label.built.name] != nil }
        for repository in Set(built.map(\.spec.pinnedImage.repository)) where !snapshot.has(ImageOwner.self, repository)
        {
            let isShared = snapshot.contains(Service.self) {
                $0.spec.stack != stack && $0.spec.pinnedImage.repository == repository
            }
            if !isShared { try transaction.put(ImageOwner(of: repository, stack: stack, at: transaction.now)) }
        }
        guard let release = snapshot.releases(of: stack).inForce, release.tokenID != nil,
            var content = snapshot.get(ReleaseContent.self, release.id)
        else { return }
        content.policy = try? AccessView(snapshot, tokenID: release.tokenID).policy
        try transaction.put(content)
    }
}
