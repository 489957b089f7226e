import Platform

/// Finds a service whose tasks are database servers with data of their own. Clients of its name reach any of them, so each server gets a
/// part of the rows.
package enum SeparateDatabases {
    /// On a service, `true`: its servers replicate their data, or are meant to differ.
    package static let label = "martlet.data.replicated"
    /// Without a volume, these are caches.
    private static let caches: Set = ["redis", "valkey"]

    /// Whether each task of the service is a database server with its own files, and no label says that this is intended.
    package static func areIn(_ spec: ServiceSpec) -> Bool {
        guard spec.labels?[label] != "true", !spec.isJob, !spec.isOneTimeCommand else { return false }
        let program = ServiceProgram(spec)
        let mounts = (spec.taskTemplate.containerSpec?.mounts ?? []).filter {
            $0.type != .tmpfs && $0.readOnly != true && program.keepsDatabase(at: $0.target)
        }
        guard mounts.isEmpty else {
            // All tasks see the same files on a share.
            return mounts.contains {
                program.isServer(writingTo: $0.target) && ($0.mounting == nil || $0.boundFolder != nil || $0.uses("{{"))
            }
        }
        // The data is in a volume that the image declares.
        let name = String(program.image.split(byte: "/").last ?? "")
        return program.isDatabase && program.isServer(writingTo: "/") && !caches.contains(name)
    }

    /// The warning for a change that adds such a server beside another one; nil for other changes.
    ///
    /// - Parameters:
    ///   - former: the settings before the change; nil for a new service.
    ///   - nodes: for a global service, how many nodes can run it.
    package static func hazard(of spec: ServiceSpec, after former: ServiceSpec?, nodes: Int = 1) -> String? {
        let count = { (spec: ServiceSpec) -> UInt64 in
            guard spec.mode?.global == nil else { return UInt64(clamping: nodes) }
            let most = spec.labels?[ServiceSpec.scalePrefix + "max"].flatMap { UInt64($0) }
            return most ?? spec.mode?.replicated?.replicas ?? 1
        }
        guard count(spec) > max(1, former.map(count) ?? 1), areIn(spec) else { return nil }
        return
            "\(spec.name ?? "") gets up to \(count(spec)) database servers under one name. They do not share data: a new one starts "
            + "empty, and clients reach any of them. Keep one replica, or set the label \(label)=true if the servers replicate"
    }
}
