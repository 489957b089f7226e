public import Platform

/// While two versions of a service run side by side: whose tasks get requests, by their `specVersion`. It stands in the service, so that
/// one write moves the requests of all tasks at once.
public struct ServingVersions: Codable, Sendable, Equatable {
    /// The first that gets requests; nil: no bound.
    public var from: ObjectVersion?
    /// The first after them that gets none; nil: no bound.
    public var until: ObjectVersion?
    /// When the tasks stop that get no requests any more.
    public var othersStopAt: Timestamp?

    public init(from: ObjectVersion? = nil, until: ObjectVersion? = nil, othersStopAt: Timestamp? = nil) {
        self.from = from
        self.until = until
        self.othersStopAt = othersStopAt
    }

    /// Whether tasks of this `specVersion` get requests.
    public func contains(_ version: ObjectVersion) -> Bool {
        version.index >= from?.index ?? 0 && version.index < until?.index ?? .max
    }

    enum CodingKeys: String, CodingKey {
        case from = "From"
        case until = "Until"
        case othersStopAt = "OthersStopAt"
    }
}

extension Service {
    /// Whether the task gets requests once it runs. Those on standby do not.
    public func serves(_ task: ClusterTask) -> Bool { serving?.serves(task) ?? true }
}

extension ServingVersions {
    /// Whether the version of the task is among them.
    public func serves(_ task: ClusterTask) -> Bool { contains(task.specVersion ?? ObjectVersion()) }
}
