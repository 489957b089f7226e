public import Platform

/// A problem that needs a person: one element of `GET /cluster/alerts`.
public struct Alert: Codable, Sendable, Equatable {
    /// The kinds that this version raises. `Alert.kind` is text, so that clients can show the kinds of later versions.
    public enum Kind: String, Sendable, CaseIterable {
        case quorumAtRisk = "quorum-at-risk"
        case nodeDown = "node-down"
        case diskFull = "disk-full"
        case nodeProblem = "node-problem"
        case pathBroken = "path-broken"
        case memoryFull = "memory-full"
        case cpuFull = "cpu-full"
        case serviceDegraded = "service-degraded"
        case serviceRestarting = "service-restarting"
        case serviceProblem = "service-problem"
        case outOfMemory = "out-of-memory"
        case updateFailed = "update-failed"
        case jobFailed = "job-failed"
        case imageUnchecked = "image-unchecked"
        case portTaken = "port-taken"
        case releaseFailed = "release-failed"
        case repositoryProblem = "repository-problem"
        case backupFailed = "backup-failed"
        case drillFailed = "drill-failed"
        case copyTooOld = "copy-too-old"
        case volumeProblem = "volume-problem"
        case certificateNotRenewed = "certificate-not-renewed"
        case routeProblem = "route-problem"
        case routeDown = "route-down"
        case routeErrors = "route-errors"
        case logMatch = "log-match"
        case receiverFailing = "receiver-failing"
        /// Only sent, after the daily look for newer images.
        case newerImages = "newer-images"
        /// Only sent, as news of the end of a release or a drill.
        case release, drill
        /// Only sent by `clusterctl alert test`.
        case test
    }

    /// How urgent an alert is.
    public enum Severity: String, Codable, Sendable, Comparable, CaseIterable {
        case warning
        /// Something does not serve, or the cluster has lost a node.
        case critical

        public static func < (left: Severity, right: Severity) -> Bool { left == .warning && right == .critical }
    }

    /// The object that an alert is about.
    public struct Object: Codable, Sendable, Equatable {
        /// `cluster`, `node`, `service`, `stack`, `volume` or `route`.
        public var type: String
        public var id: String
        public var name: String
        /// The stack that the object belongs to.
        public var stack: String?

        /// - Parameter id: nil for objects that are identified by their name.
        public init(_ type: String, id: String? = nil, name: String, stack: String? = nil) {
            (self.type, self.id, self.name, self.stack) = (type, id ?? name, name, stack)
        }

        /// The cluster as a whole.
        public static let cluster = Object("cluster", name: "cluster")

        enum CodingKeys: String, CodingKey {
            case type = "Type"
            case id = "ID"
            case name = "Name"
            case stack = "Stack"
        }
    }

    /// The maximum length of `reason`, in Unicode scalars.
    public static let reasonLimit = 1_000

    /// The same for as long as the problem lasts, and again when it returns.
    public var id: String
    public var kind: String
    public var severity: Severity
    public var object: Object
    public var since = Timestamp.zero
    /// One line that names the object and says what is wrong.
    public var reason: String
    /// What helps; nil if `reason` says it.
    public var action: String?
    /// The `clusterctl` command for `action`.
    public var command: String?
    public var silencedUntil: Timestamp?

    /// - Parameter key: tells the alert apart from others about the same object. The default is its kind.
    public init(
        _ kind: Kind, _ severity: Severity = .warning, about object: Object, key: String? = nil, reason: String,
        advice: (action: String, command: String)? = nil
    ) {
        id = Digest.hex(Digest.sha256("\(object.type)\n\(object.id)\n\(key ?? kind.rawValue)").prefix(6))
        (self.kind, self.severity, self.object) = (kind.rawValue, severity, object)
        self.reason = Terminal.harmless(String(reason.unicodeScalars.prefix(Self.reasonLimit)))
        (action, command) = (advice?.action, advice.map { Terminal.harmless($0.command) })
    }

    /// The reason and the advice in one line.
    public var text: String {
        guard let action, let command else { return reason }
        return "\(reason)\(reason.hasSuffix(".") ? "" : ".") \(action): '\(command)'"
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case kind = "Kind"
        case severity = "Severity"
        case object = "Object"
        case since = "Since"
        case reason = "Reason"
        case action = "Action"
        case command = "Command"
        case silencedUntil = "SilencedUntil"
    }
}
