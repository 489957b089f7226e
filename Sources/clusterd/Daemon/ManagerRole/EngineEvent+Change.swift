import Engine
import Model
import Platform
import Store

extension EngineEvent {
    /// The tables whose changes may be events.
    static let tables = [Service.table, Node.table, Secret.table, Config.table, Network.table]

    /// The event for a change of the cluster's state, as in `GET /events`; nil for objects that users neither make nor
    /// see.
    ///
    /// Source: moby, daemon/events.go: names of events and attributes.
    init?(_ change: Change, at now: Timestamp) {
        let event: EngineEvent? =
            switch change.table {
            case Service.table:
                Self.make(
                    "service", change, Service.self, now,
                    unless: { $0.spec == $1.spec && $0.updateStatus == $1.updateStatus },
                    Self.differences)
            case Node.table:
                Self.make(
                    "node", change, Node.self, now,
                    unless: {
                        $0.spec == $1.spec && $0.status.state == $1.status.state && $0.currentRole == $1.currentRole
                    },
                    Self.differences)
            case Secret.table: Self.make("secret", change, Secret.self, now, unless: { $0.spec == $1.spec })
            case Config.table: Self.make("config", change, Config.self, now, unless: { $0.spec == $1.spec })
            // What changes in a network is the managers' bookkeeping.
            case Network.table: Self.make("network", change, Network.self, now, unless: { _, _ in true })
            default: nil
            }
        guard let event else { return nil }
        self = event
    }

    private static func make<Object: ClusterObject>(
        _ type: String, _ change: Change, _: Object.Type, _ now: Timestamp, unless isSame: (Object, Object) -> Bool,
        _ differences: (Object, Object) -> [String: String] = { _, _ in [:] }
    ) -> EngineEvent? {
        let (old, new) = (change.before(Object.self), change.after(Object.self))
        guard let object = new ?? old else { return nil }
        var attributes = ["name": object.name ?? ""]
        if let node = object as? Node, object.name?.isEmpty ?? true { attributes["name"] = node.description.hostname }
        attributes["by"] = change.author
        let (action, instant): (String, Timestamp)
        switch (old, new) {
        case (nil, let new?): (action, instant) = ("create", new.createdAt)
        case (let old?, let new?):
            if isSame(old, new) { return nil }
            (action, instant) = ("update", new.updatedAt)
            attributes.merge(differences(old, new)) { $1 }
        default: (action, instant) = ("remove", now)
        }
        return EngineEvent(type, action, id: object.id, attributes: attributes, scope: .swarm, at: instant)
    }

    private static func differences(_ old: Service, _ new: Service) -> [String: String] {
        changed("image", old.spec.taskTemplate.containerSpec?.image, new.spec.taskTemplate.containerSpec?.image)
            .merging(changed("replicas", old.spec.replicas, new.spec.replicas)) { $1 }
            .merging(changed("updatestate", old.updateStatus?.state, new.updateStatus?.state)) { $1 }
    }

    private static func differences(_ old: Node, _ new: Node) -> [String: String] {
        changed("availability", old.spec.availability.rawValue, new.spec.availability.rawValue)
            .merging(changed("role", old.currentRole.rawValue, new.currentRole.rawValue)) { $1 }
            .merging(changed("state", old.status.state.rawValue, new.status.state.rawValue)) { $1 }
    }

    private static func changed(_ name: String, _ old: String?, _ new: String?) -> [String: String] {
        guard old != new else { return [:] }
        var result: [String: String] = [:]
        result[name + ".old"] = old
        result[name + ".new"] = new
        return result
    }
}

extension ServiceSpec {
    fileprivate var replicas: String? { mode?.replicated?.replicas.map { "\($0)" } }
}
