import DockerAPI
package import HTTP
package import Model
package import Planning
import Platform
package import Store

/// CSI volumes as one caller sees them. Any manager can answer from its own state, so `docker volume ls` needs no leader.
package struct CSIVolumeOverview {
    /// Engine API `Volume`.
    package struct Shown: Encodable, Sendable {
        struct Details: Encodable {
            let volume: CSIVolume

            enum CodingKeys: String, CodingKey {
                case id = "ID"
                case version = "Version"
                case createdAt = "CreatedAt"
                case updatedAt = "UpdatedAt"
                case spec = "Spec"
                case info = "Info"
                case status = "PublishStatus"
            }

            func encode(to encoder: any Encoder) throws {
                var members = encoder.container(keyedBy: CodingKeys.self)
                try members.encode(volume.id, forKey: .id)
                try members.encode(volume.version, forKey: .version)
                try members.encode(volume.createdAt, forKey: .createdAt)
                try members.encode(volume.updatedAt, forKey: .updatedAt)
                try members.encode(volume.spec, forKey: .spec)
                try members.encodeIfPresent(volume.info, forKey: .info)
                try members.encode(
                    volume.claims.map { ["NodeID": $0.nodeID, "State": $0.state.rawValue] }, forKey: .status)
            }
        }

        let name: String
        let driver: String
        let mountpoint = ""
        let createdAt: Timestamp
        let labels: [String: String]
        let options: [String: String]
        let scope = "global"
        let details: Details

        init(_ volume: CSIVolume) {
            (name, driver, createdAt, details) = (
                volume.volumeName, volume.plugin, volume.createdAt, Details(volume: volume)
            )
            (labels, options) = (volume.labels, volume.options)
        }

        enum CodingKeys: String, CodingKey {
            case name = "Name"
            case driver = "Driver"
            case mountpoint = "Mountpoint"
            case createdAt = "CreatedAt"
            case labels = "Labels"
            case options = "Options"
            case scope = "Scope"
            case details = "ClusterVolume"
        }
    }

    private let view: AccessView
    private var snapshot: Snapshot { view.snapshot }

    package init(_ snapshot: Snapshot, for request: HTTPRequest) throws {
        view = try AccessView(snapshot, for: request)
    }

    package init(_ view: AccessView) { self.view = view }

    /// Finds a volume by its ID or its whole name.
    func volume(_ reference: String) -> CSIVolume? {
        ([snapshot.get(CSIVolume.self, reference)].compactMap(\.self) + snapshot.named(CSIVolume.self, reference))
            .first(where: view.shows)
    }

    package func shown(_ reference: String) -> Shown? { volume(reference).map(Shown.init) }

    /// Refuses a new volume of one node for which a cluster volume was probably meant.
    package func checkVolumeOfNode(named name: String, driver: String) throws(HTTPError) {
        if volume(name) != nil { throw HTTPError(.conflict, "a cluster volume \(name) exists already") }
        if !["", "local", VolumeSettings.driver].contains(driver), !snapshot.nodes(withPlugin: driver).isEmpty {
            throw HTTPError(.badRequest, "\(driver) is a CSI plugin. Add --scope single to create a cluster volume")
        }
    }

    /// Refuses a name that both a cluster volume and a volume of a node have. Repeating the command would remove the other one.
    package func checkRemoval(of name: String, isOnThisNode: Bool) throws(HTTPError) {
        guard let volume = volume(name), volume.volumeName == name,
            let host = snapshot.volumes(named: name).first(where: view.shows)?.hostname ?? (isOnThisNode ? "NODE" : nil)
        else { return }
        throw HTTPError(
            .conflict,
            "\(name) is the name of a cluster volume and of a node's volume. 'clusterctl volume rm \(volume.id)' removes the first, "
                + "and 'clusterctl volume rm --node \(host) \(name)' the second")
    }

    /// Those that match the filters of `GET /volumes`.
    package func list(for request: HTTPRequest) throws -> [Shown] {
        let filters = try QueryFilters(request, known: ["dangling", "driver", "label", "name"])
        // They are never pruned.
        guard (try? filters.flag("dangling")) != true else { return [] }
        return view.all(CSIVolume.self).filter { volume in
            filters["driver"]?.contains(volume.plugin) ?? true && filters.matchLabels(volume.labels)
                && filters.patterns("name")?.contains { $0.matches(volume.volumeName) } ?? true
        }.map(Shown.init)
    }

    /// For `volume ls --cluster` and alerts.
    package var summaries: [VolumeSummary] {
        view.all(CSIVolume.self).map { volume in
            let tasks = volume.claims.flatMap(\.tasks.keys).compactMap {
                snapshot.get(ClusterTask.self, $0)?.placeName(in: snapshot)
            }
            let problem = problem(of: volume)
            var summary = VolumeSummary(
                volume, status: status(of: volume, isFailing: problem != nil), users: Set(tasks).sorted())
            summary.warning = problem.map { "the volume \(volume.volumeName): \($0)" }
            summary.usage = VolumeUsage(keptBecause: "it belongs to a CSI plugin")
            return summary
        }
    }

    private func status(of volume: CSIVolume, isFailing: Bool) -> String {
        if volume.isRemoved { return "removing" }
        guard let info = volume.info else { return volume.isRefused ? "refused" : "creating" }
        if volume.claims.contains(where: { !snapshot.isUp($0.nodeID) }) { return "node down" }
        if let claim = volume.claims.first(where: { $0.state != .attached }) {
            return claim.state == .attaching ? "attaching" : "detaching"
        }
        if volume.spec.availability == .drain, !volume.claims.isEmpty { return "draining" }
        if volume.spec.requiredBytes > info.capacity { return "growing" }
        if isFailing { return "failing" }
        return volume.spec.availability == .pause ? "paused" : volume.spec.availability == .drain ? "drained" : "ok"
    }

    private func problem(of volume: CSIVolume) -> String? {
        if let claim = volume.claims.first(where: { $0.state != .detaching && !snapshot.isUp($0.nodeID) }) {
            return volume.advice(onLostNodeOf: claim)
        }
        let advice = volume.isRemoved ? ". 'clusterctl volume rm --force' forgets it, and leaves its data" : ""
        if !volume.neededActions.isEmpty, snapshot.controllers(for: volume).isEmpty {
            let places = (volume.info?.topology ?? volume.spec.accessibility?.requisite ?? []).prefix(5).map { place in
                (place.segments ?? [:]).map { "\($0.key)=\($0.value)" }.sorted().joined(separator: ",")
            }
            let topology = places.isEmpty ? "" : " in the topology \(places.joined(separator: " or ").prefix(300))"
            return "no node\(topology) runs a controller of the plugin \(volume.plugin)\(advice)"
        }
        if !volume.claims.isEmpty, !snapshot.hasService(ofPlugin: volume.plugin) {
            return "the plugin \(volume.plugin) was removed, so the volume cannot be unmounted. Deploy it again"
        }
        let ofNodes = volume.claims.compactMap { claim in
            snapshot.get(CSINode.self, claim.nodeID)?.problems[volume.id].map { "\(claim.hostname): \($0)" }
        }
        let problem = volume.neededActions.lazy.compactMap { volume.problems[$0.name] }.first ?? ofNodes.first
        return problem.map { $0 + advice }
    }
}
