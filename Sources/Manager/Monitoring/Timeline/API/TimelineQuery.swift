import ControlAPI
import Model
import Planning
import Platform
import Store

/// Selects the entries of the timeline that a caller asks for and may see. Pure.
struct TimelineQuery {
    /// The limit of warnings about thinned entries in one answer.
    private static let warningLimit = 5

    let view: AccessView

    var since: Timestamp?
    var until: Timestamp?
    var stack: String?
    /// The name or ID of a service, which may have been removed.
    var service: String?
    /// Empty for all kinds.
    var kinds: [String] = []
    var limit = TimelineListing.defaultLimit

    /// The records that the caller may see, the oldest first.
    func shown(in history: TimelineHistory) -> [TimelineRecord] {
        history.records.filter { $0.audience.includes(view.policy) }.sorted(
            by: TimelineRecord.isEarlier)
    }

    /// The entry as the caller gets it. The reason of an alert may name the tasks of other teams.
    func entry(of record: TimelineRecord) -> TimelineEntry {
        var entry = record.entry
        if entry.isOf(.alert), entry.serviceID != nil { entry.text = view.redacting(in: entry.text) }
        return entry
    }

    /// - Throws: `Refusal` for a stack or service that the caller finds neither in the state nor in the timeline.
    func listing(of history: TimelineHistory, warnings: [String] = []) throws -> TimelineListing {
        let shown = shown(in: history)
        let isInScope = try scope(among: shown)
        let found = shown.filter { record in
            let entry = record.entry
            return entry.time >= since ?? entry.time && entry.time <= until ?? entry.time
                && (kinds.isEmpty || kinds.contains(entry.kind)) && isInScope(record)
        }
        let kept = found.suffix(limit)
        var warnings = warnings
        if found.count > limit { warnings.append("Only the newest \(limit) of \(found.count) entries are shown.") }
        var thinned = history.thinnedSeries()
        let notes = kept.compactMap { record -> String? in
            guard let end = thinned.removeValue(forKey: .init(record)), record.entry.time < end else { return nil }
            return
                "Of the \(record.entry.kind) entries about \(record.subject) before \(Timestamp(seconds: end.seconds)), "
                + "only the first of each hour is kept."
        }
        return TimelineListing(entries: kept.map(entry), warnings: warnings + notes.prefix(Self.warningLimit))
    }

    /// Whether an entry is about the service with this name or ID. A name includes earlier services of that name.
    static func concerns(_ entry: TimelineEntry, service reference: String) -> Bool {
        entry.service == reference || entry.serviceID == reference
    }

    private func scope(among shown: [TimelineRecord]) throws -> (TimelineRecord) -> Bool {
        if var reference = service {
            if let name = stack.map({ "\($0)_\(reference)" }), shown.contains(where: { $0.entry.service == name }) {
                reference = name
            }
            let last = shown.last { Self.concerns($0.entry, service: reference) }?.entry
            let live = last == nil ? try view.find(Service.self, reference) : nil
            let (key, name) = (live?.id ?? reference, last?.service ?? live?.name)
            let ownStack = last?.stack ?? live?.spec.stack
            guard stack == nil || stack == ownStack else {
                throw Refusal(
                    .notFound, "service \(reference.prefix(100)) not found in stack \(stack?.prefix(100) ?? "")")
            }
            return { record in
                let entry = record.entry
                // The records of backups have only the name of a service.
                return Self.concerns(entry, service: key) || entry.isOf(.node)
                    || entry.serviceID == nil && entry.service != nil && entry.service == name
                    || entry.isOf(.release) && entry.stack == ownStack
            }
        }
        if let stack {
            guard
                shown.contains(where: { $0.entry.stack == stack })
                    || view.snapshot.contains(Service.self, where: { $0.spec.stack == stack && view.shows($0) })
                    || view.snapshot.get(StackSettings.self, stack).map(view.shows) == true
            else { throw Refusal(.notFound, "stack \(stack.prefix(100)) not found") }
            return { $0.entry.stack == stack || $0.entry.isOf(.node) }
        }
        // The entry of a whole backup stands for those of its volumes.
        let seesBackups = view.policy?.allows(.read, .volume) ?? true
        return { !(seesBackups && $0.entry.isOf(.backup) && $0.isRepetitive == true) }
    }
}
