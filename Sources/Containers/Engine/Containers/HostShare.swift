import DockerAPI
import Glibc
import Platform

/// What this machine has to share out among containers. Elsewhere, the runtime would fail in words of the kernel.
enum HostShare {
    /// Refuses processors and memory nodes that this machine lacks.
    static func check(_ specification: ContainerSpecification) throws(EngineError) {
        let count = sysconf(Int32(_SC_NPROCESSORS_ONLN))
        // The managers may have chosen a smaller node for a service. It takes what there is.
        if specification.standalone != nil, (specification.limits.nanoCPUs ?? 0) > Int64(count) * 1_000_000_000 {
            throw EngineError(
                .invalid, "Range of CPUs is from 0.01 to \(count).00, as there are only \(count) CPUs available")
        }
        let options = specification.hostOptions
        try check(options.cpus, "CPUs", "/sys/devices/system/cpu/online")
        try check(options.memoryNodes, "memory nodes", "/sys/devices/system/node/online")
    }

    private static func check(_ wanted: String?, _ name: String, _ file: String) throws(EngineError) {
        guard let wanted, let numbers = NumberSet(wanted)?.numbers,
            let text = try? Files.readText(file, limit: 4096).trimmed, let present = NumberSet(text)?.numbers,
            !numbers.isSubset(of: present)
        else { return }
        throw EngineError(.invalid, "Requested \(name) are not available - requested \(wanted), available: \(text)")
    }
}
