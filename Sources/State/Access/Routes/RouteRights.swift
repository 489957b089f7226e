public import Model

/// What a route asks of its callers, and what the audit log records of its calls.
///
/// The local socket and admin certificates may call every route. Read-only certificates may call those made with `open` or `read`.
/// Calls of routes made with `write` or `admin` are audited.
public struct RouteRights: Sendable, Equatable {
    /// The right that a token needs.
    public struct Need: Sendable, Equatable {
        public let access: AccessPolicy.Access
        public let kind: AccessPolicy.Kind
        /// The key, or the prefix of all keys, that the call is about.
        public var key: String?
        /// Whether the call is about this key alone.
        public var isSingle = false
    }

    /// The objects for which a token needs the right.
    public enum Scope: Sendable {
        /// All objects of the kind. Rules with labels do not count.
        case all
        /// Those that the call is about. The handler must check their labels, with the leader's `AccessView`.
        case byLabels
    }

    /// Whether a request can give its caller the files, network or privileges of a node.
    public enum Reach: Sendable {
        case never
        /// That takes `admin` of the kind. The handler must check it with `ReachLimit`, or on the leader with `ServiceReach`.
        case possible
    }

    /// What the audit log records.
    public enum Audit: Sendable {
        case nothing
        case call
        /// The call, and the name of the object that it creates.
        case callAndName
    }

    /// Nil if every token is admitted.
    public private(set) var need: Need?
    public private(set) var scope: Scope
    public private(set) var reach: Reach
    public private(set) var audit: Audit
    /// Whether a read-only certificate is admitted.
    public private(set) var admitsReadOnly: Bool

    private init(_ need: Need?, _ scope: Scope, _ reach: Reach) {
        let isReading = (need?.access ?? .read) == .read
        self.need = need
        self.scope = scope
        self.reach = reach
        audit = isReading ? .nothing : .call
        admitsReadOnly = isReading
    }

    /// The header in which a handler tells the audit log what a call was about, if its path does not say so.
    public static let auditedObjectHeader = "Martlet-Object"

    /// For a route that every caller with a valid token or certificate may use.
    public static let open = RouteRights(nil, .all, .never)

    /// For a route that shows objects.
    public static func read(_ kind: AccessPolicy.Kind, _ scope: Scope) -> RouteRights {
        RouteRights(Need(access: .read, kind: kind), scope, .never)
    }

    /// For a route that changes objects, or gives access to the inside of a container.
    public static func write(_ kind: AccessPolicy.Kind, _ scope: Scope, reach: Reach) -> RouteRights {
        RouteRights(Need(access: .write, kind: kind), scope, reach)
    }

    /// For a route whose callers are trusted with the nodes.
    public static func admin(_ kind: AccessPolicy.Kind, _ scope: Scope) -> RouteRights {
        RouteRights(Need(access: .admin, kind: kind), scope, .never)
    }

    /// The same rights, but closed to read-only certificates.
    public var confidential: RouteRights { changed { $0.admitsReadOnly = false } }

    /// The same rights without an entry in the audit log. For routes that change nothing and show no credentials.
    public var unaudited: RouteRights { changed { $0.audit = .nothing } }

    /// The same, recorded in the audit log although it needs no right.
    public var audited: RouteRights { changed { $0.audit = .call } }

    /// The same rights; the audit log also records `Name` of the JSON body, or `name` of the query.
    public var auditingName: RouteRights { changed { $0.audit = .callAndName } }

    /// The same rights for one key, or for the keys with a prefix.
    public func about(key: String?, isSingle: Bool) -> RouteRights {
        changed { rights in
            rights.need?.key = key
            rights.need?.isSingle = isSingle
        }
    }

    private func changed(_ change: (inout RouteRights) -> Void) -> RouteRights {
        var rights = self
        change(&rights)
        return rights
    }
}
