internal import Model
internal import Platform
internal import Store

/// Images on the nodes: who has which, and which are to stay.
extension Dispatcher {
    /// From one look at all copies to the next: nodes that a deployment has fetch the image need no more of them.
    private static let imagePause: Duration = .seconds(2)

    /// Whether all nodes that are up have said which images they have. Agents of earlier versions say nothing of them.
    var hasHeardOfAllImages: Bool {
        !store.snapshot.contains(Node.self) { node in
            if node.status.state == .down || images.hasHeard(of: node.id) { return false }
            guard let session = sessions[node.id], let delivery = deliveries[session.id] else { return true }
            return delivery.features.contains(.images)
        }
    }

    /// Tells each agent which images its node is to keep, or to fetch because too few have them.
    func keepImages() async {
        for await _ in images.changes.wakes {
            try? await clock.sleep(for: Self.imagePause)
            if Task.isCancelled { return }
            // Those that were not heard of yet wake this once more.
            guard hasHeardOfAllImages else { continue }
            let members = sessions.values.filter { images.hasHeard(of: $0.nodeID) }
            let keepers = members.filter { deliveries[$0.id]?.features.contains(.registry) == true }
            let snapshot = store.snapshot
            let plan = ImageCopies(of: snapshot.all(Service.self), pushed: snapshot.all(RepositoryManifest.self))
                .plan(
                    images.directory, on: members.map(\.nodeID).sorted(), keepers: keepers.map(\.nodeID).sorted())
            for session in members {
                let kept = plan[session.nodeID] ?? []
                guard keptImages[session.id, default: []] != kept else { continue }
                keptImages[session.id] = kept
                // An agent that is gone hears it when it is back.
                try? await session.connection.send(.serviceImages(kept))
            }
        }
    }
}
