import Model
import Store

/// The version that a staged update leaves up for now: while canaries are tried, and until a blue-green update moves the requests. A task
/// of it that ends is followed by one that is made alike.
struct FormerVersion {
    private let service: Service
    /// A task of that version.
    private let model: ClusterTask?
    /// Whether no task of that version is left, and `model` has ended.
    private var hasEnded: Bool { model.map { $0.desiredState > .running } ?? false }

    init(of service: Service, _ draft: Draft) {
        self.service = service
        guard service.isStaged else {
            model = nil
            return
        }
        let present = draft.snapshot.tasks(ofService: service.id).filter { task in
            task.desiredState <= .running && service.serves(task)
                && TaskFactory.isDirty(task, in: service, draft.snapshot)
        }
        // Among them may be canaries of a version that was given up.
        let oldest = present.min { ($0.specVersion ?? .init(), $0.id) < ($1.specVersion ?? .init(), $1.id) }
        model = oldest ?? Self.lastEnded(of: service, draft) ?? Self.fromPreviousSpec(of: service, draft)
    }

    /// A service that was scaled to 0 before the promotion has no task of the former version left.
    private static func fromPreviousSpec(of service: Service, _ draft: Draft) -> ClusterTask? {
        guard service.needsPromotion, let spec = service.previousSpec, service.specVersion.index > 0,
            VersionHistory.missing(spec, in: draft.snapshot).isEmpty
        else { return nil }
        // Its own `specVersion` is not recorded. Any earlier one marks the task as outdated.
        var task = ClusterTask(
            id: "", createdAt: draft.now, spec: spec.effectiveTaskSpec, serviceID: service.id, serviceName: "",
            slot: nil, specVersion: ObjectVersion(index: service.specVersion.index - 1))
        task.labels = spec.labels
        return task
    }

    /// All tasks beside the canaries may end at once. Their slots still wait for the promotion.
    private static func lastEnded(of service: Service, _ draft: Draft) -> ClusterTask? {
        guard service.openCanaries != nil else { return nil }
        return Slot.group(draft.snapshot.tasks(ofService: service.id)).compactMap(\.newest)
            .filter { TaskFactory.isDirty($0, in: service, draft.snapshot) }
            .max { ($0.specVersion ?? .init(), $0.id) < ($1.specVersion ?? .init(), $1.id) }
    }

    /// The task after which the next one of a slot is made; nil: the present service.
    ///
    /// - Parameter previous: the last task of the slot, if there was one.
    func model(after previous: ClusterTask?, _ draft: Draft) -> ClusterTask? {
        guard let model else { return nil }
        if let previous, !TaskFactory.isDirty(previous, in: service, draft.snapshot) {
            return hasAllCanaries(draft) ? model : nil
        }
        // Another slot may have ended with a canary that was given up.
        return hasEnded ? previous ?? model : model
    }

    /// True for an empty slot whose canary was lost with its node, if another slot has become the canary since.
    private func hasAllCanaries(_ draft: Draft) -> Bool {
        guard service.needsPromotion, let limit = service.canaryLimit else { return false }
        return Slot.group(draft.snapshot.tasks(ofService: service.id)).count { slot in
            slot.active.contains { !TaskFactory.isDirty($0, in: service, draft.snapshot) }
        } >= limit
    }
}
