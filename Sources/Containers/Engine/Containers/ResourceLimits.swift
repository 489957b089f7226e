import Glibc

/// The limits of setrlimit(2) for a container's processes.
enum ResourceLimits {
    typealias Limit = RuntimeConfiguration.Process.Limit

    /// The limits that were asked for, and the usual ones.
    static func all(besides asked: [ResourceLimit]) -> [Limit] {
        var result: [Limit] = []
        if !asked.contains(where: { $0.name.lowercased() == "nofile" }) { result.append(openFiles(own: ownOpenFiles)) }
        for limit in asked {
            // -1 is no limit.
            result.append(
                .init(
                    type: "RLIMIT_" + limit.name.uppercased(), soft: UInt64(bitPattern: limit.soft),
                    hard: UInt64(bitPattern: limit.hard)))
        }
        return result
    }

    /// Docker's limits of open files, as far as the daemon's own hard limit goes. The daemon's soft limit is high, and programs that
    /// close or poll every possible descriptor would take minutes with it.
    static func openFiles(own: UInt64) -> Limit {
        let hard = min(524_288, own)
        return .init(type: "RLIMIT_NOFILE", soft: min(1_024, hard), hard: hard)
    }

    fileprivate static let ownOpenFiles: UInt64 = {
        var own = rlimit()
        return getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &own) == 0 ? UInt64(own.rlim_max) : .max
    }()
}

extension ResourceLimit {
    /// A soft limit of open files that is as high as the usual hard one, as under Docker 28.
    public static var mostOpenFiles: ResourceLimit {
        let most = Int64(ResourceLimits.openFiles(own: ResourceLimits.ownOpenFiles).hard)
        return ResourceLimit(name: "nofile", soft: most, hard: most)
    }
}
