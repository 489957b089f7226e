internal import Dispatch
internal import Platform
internal import Synchronization

/// When the database is written.
enum FlushLimits {
    /// From a change to the database's commit.
    static let delay: Duration = .milliseconds(100)
    /// The delay is at least so many times as long as the last write took: objects that change again meanwhile are written once.
    static let share = 19
    /// And this long for each row of the last write, so that a busy manager writes rarely whatever its disk.
    static let delayPerRow: Duration = .milliseconds(10)
    /// And no longer than this for those reasons. The log has what is not written yet.
    static let longestDelay: Duration = .seconds(10)
    /// From another state to its commit: a member that was given one has something else to do first, which is to catch up.
    static let installDelay: Duration = .seconds(3)
    /// So many rows of parts do not wait that long.
    static let rows = 120_000
    /// So many are kept for a database that cannot be written.
    static let mostRows = 200_000

    /// The delay that follows a write.
    static func pause(after time: Duration, rows: Int) -> Duration {
        min(max(time * share, delayPerRow * rows), longestDelay)
    }
}

/// The database behind the state, which trails it.
extension Store {
    /// Brings the database up to the state in one transaction; the background does it after every change anyway.
    public func flush() throws {
        guard let storage else { return }
        try writer.sync { try write(to: storage) }
    }

    /// Flushes and closes the database; nothing may be applied any more.
    public func close() throws {
        guard let storage else { return }
        try writer.sync {
            // Also where the disk is full: a later write would go beside those of the next store.
            defer { storage.close() }
            try write(to: storage)
        }
    }

    /// Writes the database anew where some of it is sealed with an earlier key, which is needed no more when this returns: what was
    /// written is on the disk. Blocks.
    public func reseal() throws {
        guard let storage else { return }
        try writer.sync {
            if storage.hasEarlierKeys {
                guarded.withLock { $0.unwritten.addAll() }
                try write(to: storage)
            } else {
                // An ordinary write has done so, and may be in the page cache alone.
                try storage.makeDurable()
            }
        }
    }

    func scheduleFlush(after delay: Duration = FlushLimits.delay) {
        guard let storage,
            let delay = guarded.withLock({ $0.unwritten.schedule(after: max(delay, $0.flushPause)) })
        else { return }
        writer.asyncAfter(deadline: .now() + delay.seconds) { [self] in
            do {
                try write(to: storage)
                if isFailing.exchange(false, ordering: .relaxed) { log.info("the state database is written again") }
            } catch {
                // Nothing is lost: the rows stay dirty, the log keeps the entries, and the next change tries again.
                if !isFailing.exchange(true, ordering: .relaxed) {
                    log.error("cannot write the state database", ["error": "\(error)"])
                }
            }
        }
    }

    /// On the writer's queue.
    private func write(to storage: any StateStorage) throws {
        let (changes, taken) = takeChanges()
        guard let changes else { return }
        let begin = clock.monotonic
        defer {
            let pause = FlushLimits.pause(
                after: clock.monotonic - begin, rows: taken.rows.count + taken.rowWrites.count)
            guarded.withLock { $0.flushPause = pause }
        }
        do {
            try storage.write(changes)
        } catch let error as StoreError where error.isUnreadable {
            // What is in memory is whole: the next write puts it in the place of all that is there.
            guarded.withLock { $0.unwritten.addAll() }
            Self.noteDamage(error)
            try storage.startAnew()
            throw error
        } catch {
            guarded.withLock { $0.unwritten.putBack(taken) }
            throw error
        }
        // What took a whole state's place must not be there again after a loss of power: a member that was mended forgets then
        // that it was not sound.
        if changes.whole != nil { owesSync.store(true, ordering: .relaxed) }
        if owesSync.load(ordering: .relaxed) {
            try storage.makeDurable()
            owesSync.store(false, ordering: .relaxed)
        }
        // Another state may have been put in force meanwhile, of which the database has nothing yet.
        guarded.withLock { if !$0.unwritten.isAll { $0.durable = changes.position } }
    }

    /// Changes that the database does not have; no more of the state is kept alive than these.
    private func takeChanges() -> (StateChanges?, UnwrittenChanges) {
        working.withLock { working in
            let (taken, isBehind) = guarded.withLock { guarded in
                (guarded.unwritten.take(), guarded.applied != guarded.durable)
            }
            guard taken.isAll || isBehind else { return (nil, taken) }
            var changes = StateChanges(
                position: working.position, revision: working.snapshot.revision, digest: working.snapshot.digest)
            if taken.isAll {
                changes.whole = working.snapshot
            } else {
                changes.rows = taken.rows.map { ($0, working.snapshot.row($0)) }
                changes.rowWrites = taken.rowWrites + working.snapshot.summaries
            }
            return (changes, taken)
        }
    }
}
