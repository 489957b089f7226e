import Access
import HTTP
import Model
import Planning
import Platform
import Store

/// The volumes of all nodes, and decisions about the data of slots: `/cluster/volumes`. Docker has no such routes.
struct ClusterVolumeRoutes: Sendable {
    let api: ClusterAPI

    static func register(in leader: inout LeaderRoutes) {
        leader.get("/cluster/volumes", .read(.volume, .byLabels)) { api, request in
            let view = try api.view(for: request)
            let (overview, node) = (await api.volumeOverview(), request.query["node"])
            let snapshot = overview.snapshot
            let records = node.map(snapshot.volumes(onNode:)) ?? snapshot.all(ClusterVolume.self)
            let usages = VolumeUsages(try AccessView(snapshot, for: request))
            let shown = records.filter {
                view.shows($0) && snapshot.counts($0) && $0.volume.folderKind?.isData != false
            }
            var summaries = shown.map { record in
                var summary = overview.summary(of: record)
                summary.usage = usages.usage(of: record)
                return summary
            }
            if node == nil {
                summaries +=
                    overview.orphans(where: view.shows) + (try CSIVolumeOverview(snapshot, for: request).summaries)
            }
            return try .json(summaries)
        }
        leader.post("/cluster/volumes/bind", .write(.volume, .byLabels, reach: .never)) { api, request in
            try await Self(api: api).decide(request) { choices, choice, view in
                guard let node = choice.node else { throw Refusal(.invalid, "the field Node is missing") }
                return try choices.bind(to: try view.findNode(node), allowsEmpty: choice.allowsEmpty ?? false)
            }
        }
        leader.post("/cluster/volumes/release", .write(.volume, .byLabels, reach: .never)) { api, request in
            try await Self(api: api).decide(request) { choices, _, _ in try choices.release() }
        }
    }

    /// Answers with the volumes that the decision was about.
    private func decide(
        _ request: HTTPRequest, _ decision: (inout VolumeChoices, VolumeChoice, AccessView) throws -> [ClusterVolume]
    ) async throws -> HTTPResponse {
        let choice = try await request.decode(VolumeChoice.self)
        let records = try await api.update { transaction in
            let view = try AccessView(transaction.snapshot, for: request)
            var choices = try VolumeChoices(choice.task, view, at: transaction.now)
            let records = try decision(&choices, choice, view)
            transaction = choices.transaction
            return records
        }
        return try .json(records.map(await api.volumeOverview().summary))
    }

    /// Deletes the records of a removed node. Without `force`, slots stay bound: the host may join again.
    func forget(nodeID: String, force: Bool) async throws {
        var isComplete = false
        while !isComplete {
            isComplete = try await api.update { transaction in
                let records = transaction.snapshot.volumes(onNode: nodeID).filter { force || $0.slots.isEmpty }
                for record in records.prefix(Command.writesLimit) { transaction.delete(ClusterVolume.self, record.id) }
                return records.count <= Command.writesLimit
            }
        }
    }
}
