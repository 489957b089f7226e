extension RaftDriver {
    func sendSnapshot(_ read: Effects.SnapshotRead) throws {
        if let piece = try piece(for: read) {
            core.sendSnapshotChunk(piece, to: read.to)
        } else {
            core.snapshotUnavailable(for: read.to)
        }
    }

    /// Nil if that snapshot is gone, or does not check: then another one is due.
    func piece(for read: Effects.SnapshotRead) throws(RaftError) -> Message.SnapshotChunk? {
        do {
            return try snapshots.piece(of: read.metadata, at: read.offset, limit: settings.snapshotChunkBytes)
        } catch  where error.code == .corrupted {
            if read.metadata == snapshots.latest { isSnapshotDamaged = true }
            return nil
        }
    }

    /// State and log give way to a snapshot that a leader sent.
    func install(_ metadata: SnapshotMetadata) throws {
        snapshotInProgress = nil
        if stateMachine.appliedIndex < metadata.index { try useArrivedState(metadata) }
        precondition(stateMachine.appliedIndex == metadata.index, "a restored state is at its snapshot's index")
        try log.reset(index: metadata.index, term: metadata.term)
        batchedCommands = 0
        for waiter in waiters.take(through: metadata.index) {
            finish(waiter.token, Self.coveredBySnapshot(waiter.index))
        }
    }

    /// Takes a snapshot when enough was applied since the last; where nobody else writes it, one piece a call.
    func continueSnapshot() throws {
        guard core.divergence == nil else {
            snapshotInProgress = nil
            return
        }
        // What was kept for a follower is not wanted any more. A follower's own log may wait to give way to a snapshot.
        if core.role == .leader, stalled.isEmpty { try compactLog() }
        if let job = snapshotInProgress {
            guard !writesSnapshotsElsewhere else { return }
            do {
                if try job.writePiece() { try finish(job) }
            } catch let error as RaftError where error.code == .diskFull { putOff(job) }
        } else if isSnapshotDue, mayHaveSpace() {
            do { try beginSnapshot() } catch let error as RaftError where error.code == .diskFull { putOff(nil) }
        }
    }

    private func beginSnapshot() throws {
        let state = try stateMachine.snapshot()
        let latest = snapshots.latest?.index ?? 0
        guard state.index > latest || (state.index == latest && (isSnapshotDamaged || snapshots.hasEarlierKey)),
            let metadata = core.metadata(at: state.index)
        else {
            snapshotRetryAt = now + Self.snapshotRetryInterval
            return
        }
        let job = SnapshotJob(try snapshots.write(metadata), state.source, replacing: bytesSinceSnapshot)
        snapshotInProgress = job
        if writesSnapshotsElsewhere { snapshotWork.append(job) }
        bytesSinceSnapshot = 0
        batchedCommandsInSnapshot = batchedCommands
    }

    /// The other thread is done with it, or could not write it.
    func written(_ job: SnapshotJob, _ failure: RaftError?) throws {
        // A leader's snapshot may have come in between.
        guard snapshotInProgress === job else { return }
        do {
            if let failure { throw failure }
            try finish(job)
        } catch let error as RaftError where error.code == .diskFull { putOff(job) }
    }

    private func finish(_ job: SnapshotJob) throws {
        snapshotInProgress = nil
        try snapshots.finish(job.writer)
        batchedCommands -= min(batchedCommands, batchedCommandsInSnapshot)
        shortage = nil
        if exchange(&isSnapshotDamaged, with: false) { hasRepairedSnapshot = true }
        core.snapshotTaken(job.metadata, bytes: snapshots.latestBytes)
        try compactLog()
    }

    /// The log on the disk reaches no further back than the one in memory.
    private func compactLog() throws {
        let behind = core.firstIndex - 1
        guard behind > compactedIndex else { return }
        try log.compact(through: behind)
        compactedIndex = behind
    }

    /// The disk is full. The snapshot stays due.
    private func putOff(_ job: SnapshotJob?) {
        snapshotInProgress = nil
        snapshots.abandonWriting()
        bytesSinceSnapshot += job?.logBytes ?? 0
        snapshotRetryAt = now + Self.snapshotRetryInterval
        let written = job?.writer.file.count ?? 0
        // With what sealing adds, and the piece that did not fit: so much space is there again once the file is gone.
        shortage = (written + written / 1_000 + SnapshotFormat.chunkBytes, now + Self.longestShortage)
    }

    /// False if the disk has no more space than the last attempt has filled: another one would only take it from others.
    private func mayHaveSpace() -> Bool {
        // The state may have become smaller.
        guard let shortage, now < shortage.end, let free = disk.freeBytes, free <= shortage.bytes else { return true }
        snapshotRetryAt = now + Self.spaceInterval
        return false
    }

    private var isSnapshotDue: Bool {
        guard now >= snapshotRetryAt else { return false }
        if isSnapshotDamaged || isSnapshotWanted || snapshots.hasEarlierKey { return true }
        let entries = stateMachine.appliedIndex - min(stateMachine.appliedIndex, snapshots.latest?.index ?? 0)
        let commands = entries + batchedCommands
        guard commands >= settings.snapshotAfterEntries || bytesSinceSnapshot >= settings.snapshotAfterBytes else {
            return false
        }
        // A large state is not written out for each little that is added to its log.
        return bytesSinceSnapshot >= snapshots.latestBytes / settings.snapshotShare
    }
}
