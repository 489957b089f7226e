public import Platform

/// The users' settings of backups. An absent member means the default; in an update, it means no change.
public struct BackupSettings: Codable, Sendable, Equatable {
    /// The periods of which the newest backup is kept. Each backup is a period of its own for `last`.
    public enum Period: String, Codable, Sendable, CaseIterable {
        case last, hourly, daily, weekly, monthly, yearly

        /// The default for a daily schedule.
        public var defaultCount: Int { [.last: 3, .daily: 7, .weekly: 4, .monthly: 6][self] ?? 0 }
    }

    /// The schedule and the retention of a stack's own backups, which it gets besides those of the cluster.
    public struct StackPlan: Codable, Sendable, Equatable {
        /// Nil for none. In an update, an empty text removes the whole plan.
        public var schedule: String?
        /// The periods that differ from the cluster's.
        public var keep: [String: Int]?
        /// When the schedule was set. The leader writes it.
        public var since: Timestamp?

        public init(schedule: String? = nil, keep: [String: Int]? = nil) {
            self.schedule = schedule
            self.keep = keep
        }

        enum CodingKeys: String, CodingKey {
            case schedule = "Schedule"
            case keep = "Keep"
            case since = "Since"
        }
    }

    public static let defaultSchedule = "0 3 * * *"

    public var target: BackupTarget?
    /// It is never shown.
    public var passphrase: String?
    /// In the words of cron.
    public var schedule: String?
    public var timeZone: String?
    /// How many periods keep a backup, by the name of a `Period`.
    public var keep: [String: Int]?
    /// Whether only the volumes with the label `martlet.backup=true` are backed up.
    public var needsLabel: Bool?
    public var isEnabled: Bool?
    /// Whether each stack gets a `Drill` every week. Nil in settings from before drills existed, until the user has chosen.
    public var hasWeeklyDrills: Bool?
    /// Whether workers can only add to the target, through the leader. Nil until that was chosen or found to work.
    public var isAppendOnly: Bool?
    /// The schedule and retention of single stacks, by stack name.
    public var stacks: [String: StackPlan]?
    /// Only in an update: whether `status` says that data has no backups while these are not set up.
    public var hasReminder: Bool?

    public init() {}

    /// The number of such periods that keep a backup of the cluster, or of a stack, in settings that the API has returned.
    public func count(of period: Period, for stack: String? = nil) -> Int {
        stack.flatMap { stacks?[$0]?.keep?[period.rawValue] } ?? keep?[period.rawValue] ?? period.defaultCount
    }

    enum CodingKeys: String, CodingKey {
        case target = "Target"
        case passphrase = "Passphrase"
        case schedule = "Schedule"
        case timeZone = "TimeZone"
        case keep = "Keep"
        case needsLabel = "OnlyLabelled"
        case isEnabled = "Enabled"
        case hasWeeklyDrills = "WeeklyDrills"
        case isAppendOnly = "WorkersAppendOnly"
        case stacks = "Stacks"
        case hasReminder = "Reminder"
    }
}

/// The settings and the keys of backups. A cluster has at most one.
public struct BackupConfiguration: ClusterObject {
    public static let table = "backup-configuration"
    /// A backup that `verify` could not read.
    public struct FailedCheck: Codable, Sendable, Equatable {
        public var subject: String
        /// When that backup was made.
        public var createdAt: Timestamp
        public var message: String

        public init(of subject: String, createdAt: Timestamp, message: String) {
            (self.subject, self.createdAt, self.message) = (subject, createdAt, String(message.prefix(600)))
        }
    }

    /// The claim of a restored cluster to a target that the cluster before it may still use.
    public struct Takeover: Codable, Sendable, Equatable {
        /// When the cluster was restored, or the claim was confirmed.
        public var since: Timestamp
        /// Whether a user has said that the target is this cluster's.
        public var isConfirmed: Bool
        /// The backup in the present target from which the cluster was recovered.
        public var backupID: String?

        public init(since: Timestamp, isConfirmed: Bool = false, backupID: String? = nil) {
            self.since = since
            self.isConfirmed = isConfirmed
            self.backupID = backupID
        }
    }

    public static let onlyID = "backups"

    public var id = Self.onlyID
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    public var settings = BackupSettings()
    /// Opens the repository of volumes. A node gets it with each backup and restore.
    public var nodeKey: BackupRepository.Key?
    /// When backups were last turned on, or got another schedule or target.
    public var scheduledSince: Timestamp
    /// Failed checks outlive their backups, because later ones may share the damaged data.
    public var failedChecks: [FailedCheck] = []
    /// The last damage to each subject in the present target; nil for none.
    public var damages: [BackupDamage]?
    /// Nil while no damage is known that new backups could share.
    public var repair: BackupDamage.Repair?
    /// After the restore of a cluster: whether folders that have survived with newer files are kept. They are unless a user chose the backup.
    public var keepsSurvivors: Bool?
    /// After the restore of a cluster: whether each volume waits for a node with the host name that it had.
    public var restoresToSameHosts = false
    /// After the restore of a cluster: the labels of the former nodes that have not joined again, by host name.
    public var formerNodeLabels: [String: [String: String]] = [:]
    /// Nil for a cluster that was never restored, and has not taken a target over.
    public var takeover: Takeover?
    /// After the restore of a cluster, until backups are turned on: the data that is older than its backup, or is missing.
    public var recoveryWarnings: [String]?
    /// For the same time: the places that do not come from a backup of their own. `RecoveryReport` derives the state of the others.
    public var recoveredPlaces: [RecoveredPlace]?

    public var name: String? { nil }

    public init(createdAt: Timestamp) {
        (self.createdAt, updatedAt, scheduledSince) = (createdAt, createdAt, createdAt)
    }
}

/// Checks the labels of volumes that decide on their backups.
public enum BackupLabel {
    /// The message for a label that a new volume must not get. Its labels cannot be corrected later.
    public static func mistake(inVolumeLabels labels: [String: String]) -> String? {
        for (key, value) in labels.sorted(by: { $0.key < $1.key })
        where key.hasPrefix(bytes: Label.namespace) && key.utf8.count < 40 {
            if [Label.backupCommand, .backupExclude, .backupLoad].map(\.name).contains(key) {
                return "the label \(key) belongs on a service, not on a volume"
            }
            guard
                let meant = [Label.backup.name, Label.backupPause.name].first(where: {
                    Suggestion.distance(key, $0) <= 2
                })
            else { continue }
            if key != meant { return "the label \(key) of a volume is unknown. Did you mean \(meant)?" }
            if Bool(value) == nil { return "the label \(key) must be true or false, not '\(value.prefix(60))'" }
        }
        return nil
    }
}
