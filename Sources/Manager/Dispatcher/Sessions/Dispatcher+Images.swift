package import Model
import Platform
import Store

/// Images on the nodes: who has which, and which are to stay.
extension Dispatcher {
    private enum ImageLimits {
        /// Between two plans of all copies. Nodes that fetch an image for a deployment meanwhile make further copies unnecessary.
        static let pause: Duration = .seconds(2)
        /// The longest time without a plan, which notices overdue copies.
        static let interval: Duration = .seconds(60)
        /// Between two checks for missing reports, or for the copies of a pushed manifest.
        static let poll: Duration = .milliseconds(20)
        /// The longest wait for missing reports.
        static let reportWait: Duration = .seconds(2)
    }

    /// Whether all nodes that are up have said which images they have.
    package nonisolated var hasHeardOfAllImages: Bool { images.awaitedNodes(in: store.snapshot).isEmpty }

    /// Waits briefly until the nodes have reported their images, so that an older image does not win because its node was quicker.
    /// Managers that do not answer the leader are not awaited: after most elections, one of them has just failed.
    ///
    /// It runs outside of the actor, where a request would queue behind the messages to all agents.
    package nonisolated func awaitImageReports() async {
        let end = clock.monotonic + ImageLimits.reportWait
        while !hasHeardOfAllImages, clock.monotonic < end, !Task.isCancelled {
            let silent = await members.members().filter { !$0.isReachable || !$0.hasAnswered }.compactMap(\.nodeID)
            if images.awaitedNodes(in: store.snapshot).allSatisfy({ silent.contains($0) }) { return }
            try? await clock.pause(for: ImageLimits.poll)
        }
    }

    /// Tells each agent which images its node is to keep, or to fetch because too few have them.
    func keepImages() async {
        var requests = CopyRequests()
        let loop = ControlLoop(to: "plan copies of images", on: clock, wokenBy: images.changes)
        await loop.run(watching: [Service.self, RepositoryManifest.self, ReleaseContent.self], in: store) {
            // A failure must not hold up the copies. The next round tries again.
            try? await storeNewestBuilds()
            try await clock.sleep(for: ImageLimits.pause)
            // The silent node either reports its images or is marked down.
            guard hasHeardOfAllImages else { return .zero }
            let members = sessions.values.filter { images.hasHeard(of: $0.nodeID) }
            let (snapshot, directory) = (store.snapshot, images.directory)
            let copies = ImageCopies(
                of: snapshot.all(Service.self), versions: snapshot.all(ServiceVersion.self),
                releases: snapshot.all(StackRelease.self), pushed: snapshot.all(RepositoryManifest.self))
            let plan = copies.plan(
                directory, on: members.map(\.nodeID), overdue: requests.overdue(at: clock.monotonic))
            requests.note(plan, directory, at: clock.monotonic)
            for session in members { await send(plan[session.nodeID] ?? [], to: session) }
            return ImageLimits.interval
        }
    }

    /// The newest build of a name, if its node is a member of the cluster and not connected.
    package nonisolated func absentBuild(of name: String) -> NewestBuild? {
        guard let row = store.snapshot.get(NewestBuild.self, name), !images.hasHeard(of: row.nodeID) else { return nil }
        return store.snapshot.has(Node.self, row.nodeID) ? row : nil
    }

    private nonisolated func storeNewestBuilds() async throws {
        let snapshot = store.snapshot
        let stored = snapshot.all(NewestBuild.self)
        let rows = images.directory.newestBuilds(after: stored) { snapshot.get(Node.self, $0)?.description.hostname }
        let changed = rows.filter { snapshot.get(NewestBuild.self, $0.id)?.namedAt != $0.namedAt }
        let removed = Set(stored.map(\.id)).subtracting(rows.map(\.id))
        guard !changed.isEmpty || !removed.isEmpty else { return }
        try await store.update(through: proposer, at: clock.wall) { transaction in
            for id in removed.sorted() { transaction.delete(NewestBuild.self, id) }
            for row in changed { try transaction.put(row) }
        }
        for row in changed { log.info("stored the newest build", ["image": row.id, "node": row.hostname]) }
    }

    private func send(_ kept: [ServiceImage], to session: AgentSession) async {
        guard deliveries[session.id] != nil, keptImages[session.id] != kept else { return }
        keptImages[session.id] = kept
        // An agent that is gone hears it when it is back.
        try? await session.connection.send(.serviceImages(kept))
    }

    /// Waits until a pushed manifest survives the loss of as many nodes as the managers' quorum does, and of at least one. If
    /// fewer nodes are up, all of them must have it. The copies are requested at once, without waiting for the next plan.
    ///
    /// - Returns: false if the time was not enough. The copies go on.
    package func awaitCopies(of image: ServiceImage, within limit: Duration) async throws -> Bool {
        let end = clock.monotonic + limit
        let managers = store.snapshot.all(Node.self) { $0.spec.role == .manager }.count
        let wanted = min(max(2, (managers + 1) / 2), ImageCopies.Limits.copies)
        while true {
            let holders = images.directory.keepers(of: image.digest)
            if holders.count >= wanted { return true }
            let hasOthers = store.snapshot.contains(Node.self) {
                !holders.contains($0.id) && $0.status.state != .down && ($0.has(.imageSharing) || !$0.hasRegistered)
            }
            if !holders.isEmpty, !hasOthers { return true }
            guard clock.monotonic < end else { return false }
            // A list replaces the former one, so only agents that already have their whole list can be asked.
            let keepers = sessions.values.filter { keptImages[$0.id] != nil }.map(\.nodeID)
            for node in ImageCopies.more(beside: holders, of: keepers, for: image.digest) {
                guard let session = sessions[node], let kept = keptImages[session.id],
                    !kept.contains(where: { $0.isPushed == true && $0.digest == image.digest })
                else { continue }
                await send([image] + kept, to: session)
            }
            try await clock.pause(for: ImageLimits.poll)
        }
    }
}
