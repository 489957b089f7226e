import Engine
import Model
import Platform

/// Gives a plain volume the driver `martlet` on its own node, while its tasks are stopped. Each step can be repeated after a crash.
///
/// One write of the volume's description decides. The plain data stays as a volume that is set aside.
struct ConversionStep: Sendable {
    let operation: VolumeOperation
    let parts: VolumeParts

    private var name: String { operation.volumes.first?.name ?? "" }
    private var lineage: String { VolumeParts.lineage(from: "\(operation.id) \(name)") }

    func run(_ options: [String: String]) async throws {
        let (volumes, pool) = (parts.volumes, parts.pool)
        try await volumes.hold(name, by: operation.id)
        if let plain = volumes.store.volume(name), plain.lineage == nil, let folder = volumes.store.folder(of: plain) {
            var converted = plain
            converted.driver = VolumeSettings.driver
            converted.options = options
            converted.lineage = lineage
            try await pool.delete(lineage)
            try await pool.change(lineage, describedAs: NodeVolume(converted)) { try await $0.createData() }
            try await pool.grow(adding: await volumes.store.size(plain) ?? 0)
            let data = pool.data(of: lineage)
            try await Program.cp.run("-a", "--reflink=auto", "--", folder + "/.", data, loop: parts.loop)
            try await FileSystem(path: data).sync()
            if converted.settings.failsOver { try await parts.leases.begin(lineage) }
            try await volumes.describe(converted)
        }
        try await cleanUp()
    }

    /// Completes a conversion that has written the description, and undoes any other.
    func cleanUp() async throws {
        if parts.volumes.store.volume(name)?.lineage == lineage {
            try await parts.volumes.setPlainDataAside(of: name, by: operation.id, at: operation.createdAt)
        } else {
            try await parts.pool.delete(lineage)
        }
        // The tasks may start before this node hears that the operation is done.
        try await parts.volumes.release(name, from: operation.id)
    }
}
