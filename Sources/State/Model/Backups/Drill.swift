public import Platform

/// The restore of a stack's backup into an isolated copy of the stack. The copy is removed at the end, unless the user has asked for a second stack.
public struct Drill: ClusterObject {
    public static let table = "drill"

    /// The phases in their order.
    public enum Phase: Codable, Sendable, Equatable {
        /// Another drill is under way.
        case waiting
        /// The services of the copy exist and are stopped, and the nodes fetch the files.
        case restoring(since: Timestamp)
        case starting(since: Timestamp)
        /// The commands of `Label.backupCheck` run. Their last results are kept by the ID of the service.
        case checking(since: Timestamp, results: [String: Check])
        case removing(Outcome)
        case ended(Outcome)
    }

    /// What a drill has shown.
    public enum Result: String, Codable, Sendable {
        /// All data is restored, and its services run on it.
        case ok
        /// Nothing has failed, but a service could not be started in isolation, or some data is newer than the backup.
        case partial
        case failed
        case cancelled
    }

    /// The result of a drill, and when it was known.
    public struct Outcome: Codable, Sendable, Equatable {
        public var result: Result
        /// Why it has failed or was cancelled.
        public var reason: String?
        public var time: Timestamp

        public init(_ result: Result, reason: String? = nil, at time: Timestamp) {
            self.result = result
            self.reason = reason.map { String($0.prefix(600)) }
            self.time = time
        }
    }

    /// One run of a service's check.
    public struct Check: Codable, Sendable, Equatable {
        /// Nil if it has succeeded.
        public var failure: String?
        public var time: Timestamp

        public init(failure: String?, at time: Timestamp) {
            self.failure = failure
            self.time = time
        }
    }

    /// Volumes and services of the copy that must be on one node.
    public struct Site: Codable, Sendable, Equatable {
        /// The ID of a `VolumeBackup` for the name of each volume that is restored.
        public var backups: [String: String]
        public var serviceIDs: [String]
        /// The nodes that were chosen for it. The restore has failed on all but the last.
        public var nodeIDs: [String] = []
        /// The dumps that its services load.
        public var loads: [DumpLoad]?

        public init(backups: [String: String], serviceIDs: [String]) {
            self.backups = backups
            self.serviceIDs = serviceIDs
        }
    }

    /// Eight hexadecimal digits. The IDs of the copy's objects begin with it.
    public let id: String
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    public let stack: String
    /// The name of the copy if it stays as a second stack.
    public var keptName: String?
    /// The `ClusterBackup`. Nil stands for the newest one, until the drill begins.
    public var backupID: String?
    public var phase = Phase.waiting
    public var sites: [Site] = []
    /// The services of the copy that must become ready.
    public var awaitedServiceIDs: [String] = []
    /// The reading of the managers' state and the images of its backup; nil until it has ended, or if they were read before.
    public var stateCheck: Check?
    /// True until the copy has the keys of the backup; nil if it needs none.
    public var awaitsKeys: Bool?
    /// Whether its result can be `partial` at best.
    public var isPartial = false
    /// What it leaves out or replaces, in words.
    public var notes: [String] = []
    /// Bytes of the restored files.
    public var size: Int64?
    /// Nil until all files are restored.
    public var restoreSeconds: Double?

    public var name: String? { nil }

    public init(id: String, of stack: String, at now: Timestamp) {
        self.id = id
        self.stack = stack
        createdAt = now
        updatedAt = now
    }

    /// The name of the copy's stack.
    public var copyName: String { keptName ?? DrillName.prefix + id }

    /// Nil until it is decided.
    public var outcome: Outcome? {
        switch phase {
        case .removing(let outcome), .ended(let outcome): outcome
        case .waiting, .restoring, .starting, .checking: nil
        }
    }

    public var hasEnded: Bool { if case .ended = phase { true } else { false } }
}

/// The names of the temporary objects of drills: `martlet-drill-3f9c01d2_db`. The leader removes those that no drill needs.
public enum DrillName {
    public static let prefix = "martlet-drill-"
    /// The number of random bytes in the ID of a drill.
    public static let idBytes = 4

    /// The ID of the drill that an object or slot of this name belongs to; nil for all other names.
    public static func drillID(in name: String?) -> String? {
        guard let (id, rest) = name?.after(bytes: prefix)?.cut(byte: "_"), rest != nil,
            id.utf8.count == idBytes * 2, id.utf8.allSatisfy(\.isLowercaseHexDigit)
        else { return nil }
        return String(id)
    }
}

extension NodeVolume {
    /// The ID of the drill whose temporary volume it is; nil for the volumes of users.
    public var drillID: String? { DrillName.drillID(in: owner ?? name) }
}

extension ServiceSpec {
    /// The ID of the drill whose temporary service it is; nil for the services of users.
    public var drillID: String? { DrillName.drillID(in: name) }
}
