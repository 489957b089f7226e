import APIClient
import Model
import Planning
import Platform
import Store

/// The records of services and releases.
extension TimelineDerivation {
    mutating func remember(_ service: Service) {
        let slots = services[service.id]?.leavingSlots ?? [:]
        services[service.id] = KnownService(
            name: service.name ?? service.id, labels: service.spec.labels ?? [:], leavingSlots: slots)
    }

    mutating func record(ofService change: Change, key: String, leaderTime: Timestamp?) -> TimelineRecord? {
        let (old, new) = (change.before(Service.self), change.after(Service.self))
        if let new { remember(new) } else { services[change.id] = nil }
        guard let service = new ?? old, service.spec.drillID == nil, !service.spec.isOneTimeCommand,
            let time = new?.updatedAt ?? leaderTime
        else { return nil }
        let name = service.name ?? service.id
        let author = change.author.map { " by \($0)" } ?? ""
        var record = TimelineRecord(
            .update, key: key, at: time, about: name, for: .init(.service, labels: service.spec.labels ?? [:]), "")
        record.entry.stack = service.spec.stack
        record.entry.service = name
        record.entry.serviceID = service.id
        guard let old, let new else {
            let image = service.spec.pinnedImage.withoutManifest
            record.entry.text =
                "Service \(name) was " + (old == nil ? "created\(author) with the image \(image)" : "removed\(author)")
            return record
        }
        let state = new.updateStatus?.state == old.updateStatus?.state ? nil : new.updateStatus?.state
        let changes = Self.changes(from: old.spec, to: new.spec).joined(separator: ", ")
        if !changes.isEmpty {
            let isRollback = state == UpdateState.rollbackStarted
            record.entry.text = "Service \(name) was \(isRollback ? "rolled back" : "changed")\(author): \(changes)"
            record.entry.severity = isRollback && change.author == nil ? .warning : nil
            // Automatic scaling must not push out what people have changed.
            record.isRepetitive = new.scaling != old.scaling && change.author == nil ? true : nil
        } else if state == UpdateState.paused || state == UpdateState.rollbackPaused {
            let work = state == UpdateState.paused ? "update" : "rollback"
            record.entry.text = "The \(work) of \(name) has paused\(Self.because(new.updateStatus?.message))"
            record.entry.severity = new.updateStatus?.awaitsPromotion == true ? nil : .warning
        } else {
            return nil
        }
        return record
    }

    /// A release has a record for its start, and another one if it fails.
    mutating func record(ofRelease change: Change) -> TimelineRecord? {
        let old = change.before(StackRelease.self)
        guard let release = change.after(StackRelease.self) else {
            if let old, releases[old.stack]?.id == old.id { releases[old.stack] = nil }
            return nil
        }
        let title = "Release \(release.number) of \(release.stack)"
        let text: String
        if old == nil {
            releases[release.stack] = (release.id, release.labels)
            let commit =
                (release.source?.commit ?? release.checkout).map { ", commit \(StackRelease.abbreviated($0, to: 7))" }
                ?? ""
            text =
                "\(title) was started\(release.author.map { " by \($0)" } ?? "") (\(release.reason)\(commit))"
                + (release.hazards.map { ": " + $0.joined(separator: "; ") } ?? "")
        } else if release.state == .failed, old?.state != .failed {
            text = "\(title) has failed\(Self.because(release.failure))"
        } else {
            return nil
        }
        // A stack that is removed and deployed again counts from 1 again.
        var record = TimelineRecord(
            .release, key: "\(release.id)/\(release.createdAt)/\(old == nil)", at: release.updatedAt,
            about: release.stack, for: .init(.service, labels: release.labels), text)
        record.entry.severity = old == nil && release.hazards == nil ? nil : .warning
        record.entry.stack = release.stack
        record.entry.author = release.author
        record.entry.release = release.number
        return record
    }

    /// Names what differs. Only images and numbers of replicas are shown with their values, because others may be passwords.
    private static func changes(from old: ServiceSpec, to new: ServiceSpec) -> [String] {
        guard old != new else { return [] }
        var changes: [String] = []
        if old.isStopped != new.isStopped { changes.append(new.isStopped ? "stopped" : "started") }
        if old.pinnedImage != new.pinnedImage {
            let (before, after) = (old.pinnedImage.withoutManifest, new.pinnedImage.withoutManifest)
            changes.append(before == after ? "another build of \(after)" : "image from \(before) to \(after)")
        }
        if let before = old.replicas, let after = new.replicas, before != after {
            changes.append("replicas from \(before) to \(after)")
        }
        func compare(_ name: String, _ setting: (ServiceSpec) -> some Equatable) {
            if setting(old) != setting(new) { changes.append(name) }
        }
        compare("command") {
            [$0.taskTemplate.containerSpec?.command ?? [], $0.taskTemplate.containerSpec?.args ?? []]
        }
        compare("variables") { $0.taskTemplate.containerSpec?.env ?? [] }
        compare("secrets") { $0.taskTemplate.containerSpec?.secrets ?? [] }
        compare("configs") { $0.taskTemplate.containerSpec?.configs ?? [] }
        compare("mounts") { $0.taskTemplate.containerSpec?.mounts ?? [] }
        compare("health check") { $0.taskTemplate.containerSpec?.healthcheck }
        compare("resources") { spec in
            [spec.taskTemplate.resources?.limits, spec.taskTemplate.resources?.reservations].map { $0 ?? Resources() }
        }
        compare("constraints") { $0.taskTemplate.placement?.constraints ?? [] }
        compare("networks") { $0.attachedNetworks }
        compare("ports") { $0.endpointSpec?.ports ?? [] }
        compare("labels") { ($0.labels ?? [:]).filter { $0.key != Label.stopped.name } }
        compare("forced restart") { $0.taskTemplate.forceUpdate ?? 0 }
        // One spec may spell out a default that the other leaves out.
        let isSame = old.isSameVersion(as: new) && old.mode?.replicatedJob == new.mode?.replicatedJob
        return changes.isEmpty && !isSame ? ["other settings"] : changes
    }
}
