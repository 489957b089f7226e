import Platform

/// Finds a service whose tasks are database servers with data of their own. Clients of its name reach any of them, so each server gets a
/// part of the rows.
package enum SeparateDatabases {
    /// Without a volume, these are caches.
    private static let caches: Set = ["redis", "valkey"]

    /// Whether each task of the service is a database server with its own files, and no label says that this is intended.
    package static func areIn(_ spec: ServiceSpec) -> Bool {
        guard spec.labels?[Label.replicatedData.name] != "true", !spec.isJob, !spec.isOneTimeCommand else {
            return false
        }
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
    /// - Parameter former: the settings before the change; nil for a new service.
    package static func hazard(of spec: ServiceSpec, after former: ServiceSpec?) -> String? {
        let count = mostServers(of: spec)
        // A global service reaches more nodes when it loses a constraint.
        let isWider = count == .max && former.map { !constraints(of: $0).isSubset(of: constraints(of: spec)) } == true
        guard count > max(1, former.map(mostServers) ?? 1) || isWider, areIn(spec) else { return nil }
        let servers = count == .max ? "runs on each node that fits, so it can get several" : "gets up to \(count)"
        return
            "\(spec.name ?? "") \(servers) database servers under one name. They do not share data: a new one starts "
            + "empty, and clients reach any of them. Keep one replica, or set the label \(Label.replicatedData)=true if the servers replicate"
    }

    /// A global service has no limit unless a constraint names its node: a node that joins gets a server, and no command could ask.
    private static func mostServers(of spec: ServiceSpec) -> UInt64 {
        guard spec.mode?.global == nil else {
            let isPinned = constraints(of: spec).contains {
                $0.hasPrefix(bytes: "node.hostname==") || $0.hasPrefix(bytes: "node.id==")
            }
            return isPinned ? 1 : .max
        }
        let most = spec.labels?[Label.scalePrefix + "max"].flatMap { UInt64($0) }
        return most ?? spec.mode?.replicated?.replicas ?? 1
    }

    /// Without their spaces.
    private static func constraints(of spec: ServiceSpec) -> Set<String> {
        Set((spec.taskTemplate.placement?.constraints ?? []).map { $0.words.joined().lowercased() })
    }
}
