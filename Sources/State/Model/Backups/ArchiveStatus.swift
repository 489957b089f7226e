public import Platform

/// The state of the archive that a service keeps of its own data, according to the reports of its tasks.
public struct ArchiveStatus: Codable, Sendable, Equatable {
    /// Only an archive that is `ok` counts as a backup.
    public enum State: String, Codable, Sendable {
        case ok
        /// Its latest restore point is too old.
        case stalled
        /// It has no restore point.
        case empty
        /// No current report describes it.
        case unknown
    }

    public var service: String
    public var state: State
    public var target: String?
    /// The period that a restore can reach.
    public var since: Timestamp?
    public var until: Timestamp?
    /// Why it is not `ok`.
    public var problem: String?
    public var lastDrill: Timestamp?
    public var drillResult: Drill.Result?
    public var drillError: String?
    /// Set while no backup of the cluster has what a new cluster needs to read the archive.
    public var warning: String?

    public init(service: String, _ state: State, problem: String? = nil) {
        self.service = service
        self.state = state
        self.problem = problem
    }

    enum CodingKeys: String, CodingKey {
        case service = "Service"
        case state = "State"
        case target = "Target"
        case since = "Since"
        case until = "Until"
        case problem = "Problem"
        case lastDrill = "LastDrill"
        case drillResult = "DrillResult"
        case drillError = "DrillError"
        case warning = "Warning"
    }
}

extension ServiceSpec {
    /// The paths in `Label.backupArchived`, normalized.
    public var archivedPaths: [String] {
        (labels?[Label.backupArchived.name] ?? "").split(byte: ",").map { String($0).trimmed }.filter { !$0.isEmpty }
            .map {
                $0.hasPrefix(bytes: "/") ? FolderPath.normalized($0) : $0
            }
    }

    /// Whether the service archives the mount at this path itself. Without a report, nobody would notice that it has stopped.
    public func archives(mountAt target: String) -> Bool {
        labels?[Label.report.name] != nil && archivedPaths.contains(FolderPath.normalized(target))
    }
}
