public import Model
public import Platform

/// The logs that a node keeps beyond their tasks: one folder of compressed segments for each `LogOwner`. All calls block.
public struct LogArchive: Sendable {
    private enum Limits {
        /// A segment is the unit of removal, so it is a small part of the budget.
        static let segmentBytes: ClosedRange<Int64> = (16 << 10)...(8 << 20)
        static let segmentsInBudget: Int64 = 64
        /// The age of its first line at which a segment is sealed. Lines outlast their days by as much.
        static let segmentAge: Duration = .seconds(6 * 3_600)
    }

    private let directory: String
    private var folders: [LogOwner: OwnerFolder] = [:]
    private var segmentBytes = Limits.segmentBytes.upperBound
    /// The folders that could not be opened. They stay on the disk until their age has passed.
    private var unreadable: [(path: String, since: Timestamp)] = []

    /// Opens the archive in a folder, which is created with the first block.
    public init(directory: String, at now: Timestamp) {
        self.directory = directory
        for name in (try? Files.list(directory)) ?? [] { openFolder(at: "\(directory)/\(name)", at: now) }
    }

    private mutating func openFolder(at path: String, at now: Timestamp) {
        do {
            let folder = try OwnerFolder(at: path)
            guard folders[folder.owner] == nil else { throw LogsError("another directory has the same owner") }
            folders[folder.owner] = folder
        } catch {
            Logger("logs").warning("cannot open kept logs", ["path": path, "error": "\(error)"])
            // A crash may have left a folder without lines.
            let hasLines = (try? Files.list(path))?.contains { $0.hasSuffix(".zst") } == true
            if hasLines { unreadable.append((path, now)) } else { try? Files.remove(path) }
        }
    }

    /// Reads an owner's folder again if somebody has changed it, as is done to free a disk.
    private mutating func reopenIfChanged(_ owner: LogOwner) {
        guard let folder = folders[owner], !folder.isAsRecorded else { return }
        Logger("logs").warning("kept logs were changed by another program", ["path": folder.path])
        folders[owner] = nil
        if Files.exists(folder.path) {
            openFolder(at: folder.path, at: Timestamp(archiveTime: folder.open?.last ?? folder.oldest))
        }
    }

    /// The owners that have lines here, in no order.
    public var owners: some Collection<LogOwner> { folders.keys }

    /// The room that it takes on the disk.
    public var diskBytes: Int64 { folders.values.reduce(0) { $0 + $1.diskBytes } }

    /// Appends the lines as one block.
    public mutating func append(_ buffer: LineBuffer, of owner: LogOwner) throws {
        guard buffer.size > 0 else { return }
        reopenIfChanged(owner)
        var folder = try folders.removeValue(forKey: owner) ?? OwnerFolder(for: owner, in: directory)
        defer { folders[owner] = folder }
        try folder.append(buffer)
        // The block is written, so a failure here must not make the caller repeat it. `trim` reports it.
        if folder.open?.diskBytes ?? 0 >= segmentBytes { try? folder.seal() }
    }

    /// Removes the lines that are too old. Then it removes the oldest lines of the service that takes most room, until all fit into the
    /// budget. So a service loses lines only while no other has more.
    public mutating func trim(to budget: Int64, days: Int, at now: Timestamp) throws {
        segmentBytes = min(
            max(budget / Limits.segmentsInBudget, Limits.segmentBytes.lowerBound), Limits.segmentBytes.upperBound)
        let expiry = now + .seconds(-days * 86_400)
        for folder in unreadable where folder.since <= expiry { try Files.remove(folder.path) }
        unreadable.removeAll { $0.since <= expiry }
        var sizes: [Share: Int64] = [:]
        for owner in Array(folders.keys) {
            if folders[owner]?.open != nil { reopenIfChanged(owner) }
            if folders[owner]?.open?.first ?? .max < (now + (.zero - Limits.segmentAge)).archiveTime {
                try folders[owner]?.seal()
            }
            while let folder = folders[owner], folder.isEmpty || folder.oldest < expiry.archiveTime {
                try removeOldest(of: owner)
            }
            sizes[Share(owner), default: 0] += folders[owner]?.diskBytes ?? 0
        }
        var total = sizes.values.reduce(0, +)
        while total > budget, let share = sizes.max(by: { $0.value < $1.value })?.key,
            let folder = folders.values.filter({ Share($0.owner) == share }).min(by: { $0.oldest < $1.oldest })
        {
            try removeOldest(of: folder.owner)
            let freed = folder.diskBytes - (folders[folder.owner]?.diskBytes ?? 0)
            sizes[share]? -= freed
            total -= freed
        }
    }

    /// The lines that share one part of the budget. A service that is created again and again keeps its name, and gets no more.
    private struct Share: Hashable {
        let service: String
        let isOfRoutes: Bool

        init(_ owner: LogOwner) {
            service = owner.service
            isOfRoutes = owner.isOfRoutes
        }
    }

    private mutating func removeOldest(of owner: LogOwner) throws {
        try folders[owner]?.removeOldest()
        if folders[owner]?.isEmpty == true { try remove { $0 == owner } }
    }

    /// Removes all lines of some owners.
    public mutating func remove(where isRemoved: (LogOwner) -> Bool) throws {
        for (owner, folder) in folders where isRemoved(owner) {
            try Files.remove(folder.path)
            folders[owner] = nil
        }
    }

    /// Begins a search of what is kept now. The scan does not need the archive afterwards.
    ///
    /// - Parameters:
    ///   - buffers: the lines that are not written yet.
    ///   - readRequest: reads a line of the proxy's access log.
    public func scan(
        for search: LogSearch, with buffers: [(owner: LogOwner, lines: LineBuffer)] = [],
        readRequest: @escaping @Sendable (String) -> RequestRecord? = { _ in nil }
    ) throws -> LogScan {
        var queue = BlockQueue(for: search)
        queue.unreadable = unreadable.map(\.path).filter(Files.exists)
        for folder in folders.values where search.covers(folder.owner) {
            for segment in folder.sealed { queue.add(segment, at: "\(folder.path)/\(segment.name)", of: folder.owner) }
            // The open segment may be renamed at any time, so it is opened now.
            if let open = folder.open, queue.overlaps(open.first, open.last) {
                if let file = try? SegmentFile(folder.openPath) {
                    queue.add(open, at: folder.openPath, of: folder.owner, opened: file)
                } else {
                    queue.damaged += 1
                }
            }
        }
        for (owner, lines) in buffers where search.covers(owner) && lines.size > 0 { queue.add(lines, of: owner) }
        return LogScan(queue, search, filter: try LineFilter(search, readRequest: readRequest))
    }
}
