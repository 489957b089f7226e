import APIClient
package import ControlAPI
import Model
import Planning
import Stacks
import Store

/// `Migration.stackOwners`. It changes no service.
package enum StackOwnersStep {
    package static func run(_ api: ClusterAPI) async throws {
        let stacks = Set(api.snapshot.all(Service.self) { $0.spec.drillID == nil }.compactMap(\.spec.stack))
        for stack in stacks.sorted() { try await api.update { try adopt(stack, in: &$0) } }
    }

    /// Names the owner of a stack and of the images that it has built, and records the permissions that its automatic updates use.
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
