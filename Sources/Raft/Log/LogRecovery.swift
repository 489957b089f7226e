internal import Platform

/// Reads the segments of a log, checks that they belong together, and cuts a torn tail.
struct LogRecovery {
    private let disk: any Disk
    private let sealing: FileSealing?

    private(set) var recovered = SegmentLog.Recovered()
    private(set) var segments: [SegmentLog.Segment] = []
    /// Left from an interrupted removal.
    private(set) var leftovers: [String] = []
    /// The newest segment, behind its last whole batch.
    private(set) var active: SegmentLog.Active?
    private(set) var nextSequence: UInt64 = 1

    init(of disk: any Disk, sealing: FileSealing?) throws {
        self.disk = disk
        self.sealing = sealing
        let names = try disk.list()
        let newest = names.last { $0.hasPrefix(SegmentLog.prefix) }
        for (position, name) in contiguous(names).enumerated() {
            try read(name, isFirst: position == 0, isLast: name == newest)
        }
        recovered.commitIndex = min(recovered.commitIndex, recovered.lastIndex)
    }

    /// The newest segments whose sequence numbers follow each other. What is older is left from an interrupted removal; had
    /// it been needed, the driver finds no snapshot that reaches the log and says so.
    private mutating func contiguous(_ names: [String]) -> [String] {
        var run: [(name: String, sequence: UInt64)] = []
        for name in names where name.hasPrefix(SegmentLog.prefix) {
            guard let sequence = UInt64(name.dropFirst(SegmentLog.prefix.count), radix: 16) else { continue }
            if let last = run.last, last.sequence + 1 != sequence {
                leftovers += run.map(\.name)
                run = []
            }
            run.append((name, sequence))
        }
        nextSequence = (run.last?.sequence ?? 0) + 1
        return run.map(\.name)
    }

    private mutating func read(_ name: String, isFirst: Bool, isLast: Bool) throws {
        let file = try disk.open(name, creating: false)
        let bytes = try file.read(at: 0, count: try file.size())
        if let version = SegmentFormat.SegmentHeader.foreignVersion(bytes) {
            throw RaftError(
                .newerFormat,
                "\(name) is of format \(version), this version reads up to \(SegmentFormat.sealedVersion): use the version of "
                    + "clusterd that wrote it, or a newer one")
        }
        guard let header = SegmentFormat.SegmentHeader(bytes), name == SegmentLog.prefix + hexadecimal(header.sequence)
        else {
            throw RaftError(.corrupted, "\(name) has a corrupt header")
        }
        if isFirst || header.isReset {
            recovered.baseIndex = header.baseIndex
            recovered.baseTerm = header.baseTerm
            recovered.entries = []
        } else if header.previousChain != active?.chain ?? 0 || header.baseIndex != recovered.lastIndex {
            throw RaftError(.corrupted, "\(name) does not continue the one before it")
        }
        let cipher = header.cipher(try sealing.key(header.keyNumber, for: "\(name)"))
        let reader = try SegmentReader(name: name, header: header, bytes: bytes, cipher: cipher)
        if reader.isTorn {
            guard isLast else {
                throw RaftError(.corrupted, "\(name) ends in a torn batch, but is not the last")
            }
            // Written over, not cut off: the space may be gone at once on a full disk.
            let zeros = [UInt8](repeating: 0, count: min(max(bytes.count - reader.end, 0), 1 << 20))
            for offset in stride(from: reader.end, to: bytes.count, by: max(zeros.count, 1)) {
                try file.write(Array(zeros.prefix(bytes.count - offset)), at: offset)
            }
            try file.allocate(Int(header.capacity))
        }
        if isLast { try makeDurable(reader.last, of: bytes, in: file) }
        var highest = header.isReset ? 0 : header.baseIndex
        for batch in reader.batches {
            try take(batch, of: name)
            highest = max(highest, recovered.lastIndex)
        }
        segments.append(SegmentLog.Segment(name: name, keyNumber: header.keyNumber, highestIndex: highest))
        active = SegmentLog.Active(
            file: file, header: header, cipher: cipher, offset: reader.end, ordinal: UInt64(reader.batches.count),
            chain: reader.chain)
    }

    /// Writes the last batch again. It may be in the kernel's memory alone: the process before may have ended before
    /// its sync, or because the sync failed, after which the kernel takes the pages for clean. The batches before it
    /// were synced, or it would not have been begun.
    private func makeDurable(_ range: Range<Int>, of bytes: [UInt8], in file: any DiskFile) throws {
        try file.write(Array(bytes[range]), at: range.lowerBound)
        try file.sync()
        try disk.syncDirectory()
    }

    private mutating func take(_ batch: SegmentReader.Batch, of name: String) throws(RaftError) {
        let header = batch.header
        guard header.firstIndex <= recovered.lastIndex + 1 else {
            throw RaftError(.corrupted, "\(name): entry \(header.firstIndex) follows \(recovered.lastIndex)")
        }
        if header.firstIndex <= recovered.baseIndex {
            recovered.baseIndex = header.firstIndex - 1
            recovered.baseTerm = header.previousTerm
            recovered.entries = []
        } else {
            recovered.entries.removeLast(Int(recovered.lastIndex + 1 - header.firstIndex))
        }
        guard recovered.lastTerm == header.previousTerm else {
            throw RaftError(.corrupted, "\(name): entry \(header.firstIndex) follows one of another term")
        }
        recovered.entries += batch.entries
        recovered.commitIndex = max(recovered.commitIndex, header.commitIndex)
    }
}
