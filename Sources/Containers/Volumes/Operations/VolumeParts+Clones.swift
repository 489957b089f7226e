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

    /// Creates clones of one moment for a stack, unless all exist. If only some exist, an earlier attempt has left them, and they are replaced.
    func ensure(_ clones: [Clone]) async throws {
        await cloneTurn.enter()
        defer { cloneTurn.leave() }
        let present = clones.compactMap { volumes.store.volume($0.volume.name) }
        let stack = clones.first?.volume.labels[StackLabel.name]
        if let other = present.first(where: { stack == nil || $0.labels[StackLabel.name] != stack }) {
            throw EngineError(.conflict, "it has another volume \(other.name)")
        }
        guard present.count < clones.count else { return }
        for volume in present { try await volumes.remove(volume.name) }
        try await make(clones)
    }

    /// Creates a clone, whose name must be free.
    func create(_ clone: Clone) async throws {
        await cloneTurn.enter()
        defer { cloneTurn.leave() }
        try await make([clone])
    }

    /// Deletes the data of clones that a crash has left without their volumes.
    func removeUnfinishedClones() async throws {
        guard try await pool.indexes().values.contains(where: \.isUnfinishedClone) else { return }
        await cloneTurn.enter()
        defer { cloneTurn.leave() }
        try await settleClones()
    }

    /// The containers are paused if there are several originals.
    private func make(_ wanted: [Clone]) async throws {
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
                var unfinished = NodeVolume(clone.volume)
                unfinished.labels = [Label.unfinishedClone.name: ""]
                try await pool.change(clone.volume.lineage ?? "", describedAs: unfinished) { _ in }
            }
            let copyAll = { @Sendable in for clone in clones { try await copyData(to: clone) } }
            try await clones.count > 1 ? pause.during(volumes: clones.map(\.original.name), copyAll) : copyAll()
            for clone in clones { try await volumes.install(clone.volume, from: nil) }
        } catch {
            try? await settleClones()
            throw error
        }
        try await settleClones()
    }

    private func copyData(to clone: Clone) async throws {
        try await pool.change(clone.original.lineage ?? "") { original in
            let source = try clone.snapshot.map { original.path(of: try original.index.snapshot(called: $0).id) }
            try await pool.change(clone.volume.lineage ?? "") { try await $0.createData(from: source ?? original.data) }
        }
    }

    /// Gives each unfinished clone the description of its volume, or deletes it if it has none.
    private func settleClones() async throws {
        for (lineage, index) in try await pool.indexes() where index.isUnfinishedClone {
            if let volume = volumes.store.all.first(where: { $0.lineage == lineage }) {
                try await pool.change(lineage, describedAs: NodeVolume(volume)) { _ in }
            } else {
                try await pool.delete(lineage)
            }
        }
    }
}

extension SnapshotIndex {
    /// Whether it belongs to a clone whose volume may not be installed yet.
    var isUnfinishedClone: Bool { volume.labels?[Label.unfinishedClone.name] != nil }
}
