import Model
import Platform

/// An entry of the timeline as managers store and exchange it, with what decides who sees it and how long it is kept.
struct TimelineRecord: Codable, Sendable, Equatable {
    /// The callers who see a record: those who may read objects of this kind with these labels.
    struct Audience: Codable, Sendable, Equatable {
        /// The raw value of an `AccessPolicy.Kind`.
        private let kind: String
        /// Nil requires access to all objects of the kind.
        fileprivate(set) var labels: [String: String]?
        init(_ kind: AccessPolicy.Kind, labels: [String: String]? = nil) {
            self.kind = kind.rawValue
            self.labels = labels
        }

        /// - Parameter policy: nil for a caller who may do everything.
        func includes(_ policy: AccessPolicy?) -> Bool {
            guard let policy else { return true }
            return policy.allows(.read, AccessPolicy.Kind(rawValue: kind) ?? .cluster, labels: labels)
        }
    }

    /// What the view of a failed task needs after the task has left the state.
    struct TaskEnd: Codable, Sendable, Equatable {
        /// `web.1`
        var name: String
        var createdAt: Timestamp
        var reason: String
        var memoryLimit: Int64?
    }

    enum Limits {
        static let textScalars = 600
        /// The shortest labels are kept up to this size. A missing label can only hide a record.
        static let labelBytes = 2_048
        /// The size that `weight` assumes for the members of a record that it does not count.
        static let fixedBytes = 500
    }

    var entry: TimelineEntry
    var audience: Audience
    /// The name of the object that the record is about. The records of one kind and subject are thinned out together.
    var subject: String
    /// True for events that a machine repeats, of which fewer are kept. Nil for no.
    var isRepetitive: Bool?
    var nodeID: String?
    var task: TaskEnd?

    /// - Parameter key: tells the event apart from all others. `finished` turns it into the ID.
    init(
        _ kind: TimelineEntry.Kind, key: String, at time: Timestamp, about subject: String, for audience: Audience,
        _ text: String
    ) {
        entry = TimelineEntry(id: key, time: time, kind: kind, text: text)
        self.subject = subject
        self.audience = audience
    }

    /// The approximate size in bytes.
    var weight: Int {
        let labels = audience.labels?.reduce(0) { $0 + Self.size(of: $1) } ?? 0
        return Limits.fixedBytes + entry.text.utf8.count + (task?.reason.utf8.count ?? 0) + labels
    }

    /// The record with its final ID, and with texts and labels within their limits.
    func finished() -> TimelineRecord {
        var record = self
        record.entry.id = Digest.hex(Digest.sha256("\(entry.kind)\n\(entry.id)").prefix(8))
        let text = Self.shortened(entry.text)
        record.entry.text = text.hasSuffix(".") ? text : text + "."
        record.task?.reason = Self.shortened(task?.reason ?? "")
        record.audience.labels = audience.labels.map { labels in
            var room = Limits.labelBytes
            let kept = labels.sorted { (Self.size(of: $0), $0.key) < (Self.size(of: $1), $1.key) }.prefix {
                room -= Self.size(of: $0)
                return room >= 0
            }
            return Dictionary(kept.map { ($0.key, $0.value) }) { first, _ in first }
        }
        return record
    }

    /// The order of the timeline.
    static func isEarlier(_ left: TimelineRecord, _ right: TimelineRecord) -> Bool {
        left.entry.time == right.entry.time ? left.entry.id < right.entry.id : left.entry.time < right.entry.time
    }

    /// The size of a label in JSON.
    private static func size(of label: (key: String, value: String)) -> Int {
        label.key.utf8.count + label.value.utf8.count + 6
    }

    private static func shortened(_ text: String) -> String {
        let start = String(text.unicodeScalars.prefix(Limits.textScalars))
        return Terminal.harmless(start) + (start.utf8.count < text.utf8.count ? "..." : "")
    }
}
