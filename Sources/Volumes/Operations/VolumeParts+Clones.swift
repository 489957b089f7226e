import Engine
import Model
import Platform

/// Clones of volumes of the driver `martlet`. A clone shares its blocks with its original, and has no standby copies.
extension VolumeParts {
    /// A clone to create.
    struct Clone: Sendable {
        var volume: Volume
        let original: Volume
        /// The name or ID of a snapshot of the original; nil for its present state.
        var snapshot: String?
    }

    /// Creates clones of one moment. The containers are paused if there are several originals.
    func create(_ wanted: [Clone]) async throws {
        let clones = try wanted.map { given in
            try Volume.check(name: given.volume.name)
            var clone = given
            clone.volume.lineage = Identifier.randomHex(bytes: 16)
            clone.volume.createdAt = loop.time.wall
            clone.volume.options = given.original.options.filter { $0.key == "size" }
            return clone
        }
        do {
            // The pool may have to grow, which must not lengthen the pause.
            for clone in clones {
                try await pool.change(clone.volume.lineage ?? "", describedAs: NodeVolume(clone.volume)) { _ in }
            }
            let copyAll = { @Sendable in for clone in clones { try await copyData(to: clone) } }
            try await clones.count > 1 ? pause.during(volumes: clones.map(\.original.name), copyAll) : copyAll()
            for clone in clones { try await volumes.install(clone.volume, from: nil) }
        } catch {
            for clone in clones.map(\.volume) where volumes.store.volume(clone.name)?.lineage != clone.lineage {
                try? await pool.delete(clone.lineage ?? "")
            }
            throw error
        }
    }

    private func copyData(to clone: Clone) async throws {
        try await pool.change(clone.original.lineage ?? "") { original in
            let source = try clone.snapshot.map { original.path(of: try original.index.snapshot(called: $0).id) }
            try await pool.change(clone.volume.lineage ?? "") { try await $0.createData(from: source ?? original.data) }
        }
    }
}
