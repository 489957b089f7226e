public import Platform

/// A problem that needs a person: one element of `GET /cluster/alerts`.
public struct Alert: Codable, Sendable, Equatable {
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
    /// Such as `node-down`. Only the module Monitoring lists the kinds; clients must show those that they do not know.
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
        kind: String, _ severity: Severity = .warning, about object: Object, key: String? = nil, reason: String,
        advice: (action: String, command: String)? = nil
    ) {
        id = Digest.hex(Digest.sha256("\(object.type)\n\(object.id)\n\(key ?? kind)").prefix(6))
        (self.kind, self.severity, self.object) = (kind, severity, object)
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
