import Model
import Planning
import Platform

/// Numbers of replicas at certain times: `0 8 * * mon-fri = 10; 0 18 * * * = 2`. Each holds until the next one is due.
struct ReplicaSchedule {
    private static let mostEntries = 32

    private let entries: [(times: JobSchedule, replicas: Int)]

    init(_ text: String, in zone: TimeZoneRules) throws(JobSchedule.Failure) {
        var entries: [(JobSchedule, Int)] = []
        for part in text.split(byte: ";") where !String(part).trimmed.isEmpty {
            let (times, number) = part.cut(byte: "=")
            guard let replicas = number.flatMap({ Int(String($0).trimmed) }),
                (0...Int(ServiceMode.replicaLimit)).contains(replicas)
            else {
                throw JobSchedule.Failure(
                    description:
                        "'\(String(part).trimmed.prefix(60))' must be a time and a number of replicas, such as "
                        + "'0 8 * * mon-fri = 10'")
            }
            entries.append((try JobSchedule(String(times), in: zone), replicas))
        }
        guard !entries.isEmpty, entries.count <= Self.mostEntries else {
            throw JobSchedule.Failure(description: "it must have 1 to \(Self.mostEntries) entries, separated by ';'")
        }
        self.entries = entries
    }

    /// The number that holds at an instant, and since when; nil before the first one. Of two that are due at the same time, the
    /// later in the text counts.
    func inForce(at now: Timestamp) -> (replicas: Int, since: Timestamp)? {
        var found: (replicas: Int, since: Timestamp)?
        for entry in entries {
            guard let due = entry.times.last(upTo: now), due >= found?.since ?? due else { continue }
            found = (entry.replicas, due)
        }
        return found
    }
}
