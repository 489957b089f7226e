internal import Platform

/// An empty file in the member's folder, which records a finding so that it outlasts a crash.
public struct FolderMark: Sendable {
    /// The state differs from that of the other members.
    static let diverged = FolderMark(name: "diverged")
    /// See `RaftCore.isOutdated`.
    public static let outdated = FolderMark(name: "outdated")

    public let name: String

    func isThere(_ disk: any Disk) throws -> Bool { try disk.list().contains(name) }

    func set(on disk: any Disk) throws(SystemError) {
        let file = try disk.open(name, creating: true)
        try file.sync()
        try disk.syncDirectory()
    }

    func remove(from disk: any Disk) throws(SystemError) {
        guard try disk.list().contains(name) else { return }
        try disk.remove(name)
        try disk.syncDirectory()
    }
}

/// Comparing states, and replacing one that differs.
extension RaftDriver {
    /// Reports a state that its keeper found damaged by itself. A member that is alone has nobody to ask, and goes on.
    package func reportDamage() { core.diverge(Divergence(index: appliedIndex)) }

    /// True if the state is not to be asked; the token is answered then.
    func refuseDiverged(_ token: UInt64) -> Bool {
        guard let divergence = core.divergence else { return false }
        finish(token, RaftError(.diverged, "this member's state cannot be trusted: \(divergence)"))
        return true
    }

    /// Applies entries, and looks at the state's digest after each checkpoint.
    func applyUpToCheckpoints(_ entries: [Entry]) throws {
        var rest = entries[...]
        while let mark = rest.firstIndex(where: \.isCheckpoint) {
            try apply(Array(rest[...mark]))
            if let digest = stateMachine.digest { core.reached(Checkpoint(index: rest[mark].index, digest: digest)) }
            rest = rest[(mark + 1)...]
        }
        try apply(rest.startIndex == entries.startIndex ? entries : Array(rest))
    }

    /// Written down before anything else is done about it.
    func markDivergence() throws {
        guard core.divergence != markedDivergence else { return }
        // With a write that waits for space, another's state may not be in place yet; in place, it may not outlive a crash yet.
        if core.divergence == nil, !stalled.isEmpty || stateMachine.durableIndex < mendedIndex { return }
        do {
            if core.divergence == nil {
                try FolderMark.diverged.remove(from: disk)
            } else {
                try FolderMark.diverged.set(on: disk)
            }
        } catch  where error.isDiskFull {
            // It is found again after a restart.
        } catch { throw RaftError(.storageFailed, "cannot note whether the state can be trusted", cause: error) }
        if core.divergence != nil {
            for read in unconfirmedReads { _ = refuseDiverged(read.token) }
            for read in confirmedReads { _ = refuseDiverged(read.token) }
            unconfirmedReads = []
            confirmedReads = []
        }
        markedDivergence = core.divergence
    }

    /// Records that the member is outdated, before it tells the leader.
    func markOutdated() throws {
        guard core.isOutdated, !isMarkedOutdated else { return }
        do {
            try FolderMark.outdated.set(on: disk)
            isMarkedOutdated = true
        } catch  where error.isDiskFull {
            // The next round tries again.
        } catch { throw RaftError(.storageFailed, "cannot note that the log is outdated", cause: error) }
    }

    /// A leader whose state differs has a good log: another brings it into force.
    func giveUpLeading() {
        guard core.divergence != nil, core.role == .leader, core.transferTarget == nil else { return }
        // Without a successor it leads on and answers nobody, until there is one.
        try? core.transferLeadership(to: nil, at: now)
    }

    func sendState(_ read: Effects.SnapshotRead) throws {
        core.sendState(try piece(for: read), for: read)
    }

    /// Whether a member that waits for a state needs one that is newer than the newest snapshot.
    var isSnapshotWanted: Bool {
        let wanted = core.comparison.snapshotWanted
        return core.role == .leader && wanted > snapshots.latest?.index ?? 0 && stateMachine.appliedIndex >= wanted
    }

    /// The state gives way to the leader's, which is this member's newest snapshot; the log stays.
    func restoreState(_ effects: Effects) throws {
        guard let metadata = effects.stateToRestore, effects.snapshotToInstall == nil else { return }
        try useArrivedState(metadata)
        if let leader = core.leader {
            transport.send(
                Message(from: core.id, to: leader, term: core.term, body: .stateMended), to: leader,
                address: core.address(of: leader))
        }
    }
}
