package import Model
package import Store

/// The last versions of services, written together with each change. Another number of replicas is no other version.
package enum VersionHistory {
    /// Notes what a change made of a service.
    ///
    /// - Parameters:
    ///   - former: the service before; nil for a new one.
    ///   - author: who changed it; nil for the managers themselves.
    ///   - reason: see `ServiceVersion`.
    ///   - formerWorked: whether all tasks ran with the former version.
    package static func note(
        _ service: Service, after former: Service?, by author: String?, _ reason: String, formerWorked: Bool = false,
        failure: ServiceVersion.UpdateFailure? = nil, in transaction: inout Transaction
    ) throws {
        var versions = transaction.snapshot.versions(ofService: service.id)
        if versions.isEmpty, let former {
            // The service was stored without a history.
            versions.append(
                ServiceVersion(of: former, number: 1, createdAt: former.createdAt, author: nil, reason: "updated"))
        }
        if formerWorked, !versions.isEmpty { versions[versions.count - 1].worked = true }
        if let last = versions.last { try transaction.put(last) }
        if let former, former.spec.isSameVersion(as: service.spec) { return }
        let number = (versions.last?.number ?? 0) + 1
        var version = ServiceVersion(
            of: service, number: number, createdAt: transaction.now, author: author, reason: reason)
        version.updateFailure = failure
        try transaction.put(version)
        for old in versions.dropLast(ServiceVersion.limit - 1) { transaction.delete(ServiceVersion.self, old.id) }
    }

    /// Objects that a former specification names and that were removed: `secret db-password`.
    package static func missing(_ spec: ServiceSpec, in snapshot: Snapshot) -> [String] {
        let container = spec.taskTemplate.containerSpec
        let networks = spec.attachedNetworks.filter {
            !NetworkAttachmentConfig.predefined.contains($0.target) && snapshot.get(Network.self, $0.target) == nil
        }
        return absent(Secret.self, container?.secrets, snapshot) + absent(Config.self, container?.configs, snapshot)
            + networks.map { "network \($0.target)" }
    }

    private static func absent<Kind>(
        _ type: FileObject<Kind>.Type, _ references: [FileReference]?, _ snapshot: Snapshot
    ) -> [String] {
        (references ?? []).filter { $0.id.flatMap { snapshot.get(type, $0) } == nil }
            .map { "\(type.kind) \($0.name ?? $0.id ?? "")" }
    }
}

extension ServiceSpec {
    /// Whether the tasks are the same and reached alike, however many there are.
    package func isSameVersion(as other: ServiceSpec) -> Bool {
        let (mine, others) = (completed(insertsDefaults: true), other.completed(insertsDefaults: true))
        return effectiveTaskSpec.means(other.effectiveTaskSpec) && mine.endpointSpec == others.endpointSpec
            && mine.labels == others.labels && mine.updateConfig == others.updateConfig
            && mine.rollbackConfig == others.rollbackConfig
    }
}
