import Synchronization

/// A time zone as the system's database has it: which offset from UTC holds when (RFC 9636).
public struct TimeZoneRules: Sendable, Equatable {
    /// An instant at which clocks are set to another offset.
    public struct Change: Sendable, Equatable {
        /// Seconds since 1970.
        public let instant: Int64
        /// Seconds east of UTC.
        public let before: Int64
        public let after: Int64
    }

    /// Why there are no rules.
    public enum Failure: MalformedBytesError, Equatable, CustomStringConvertible {
        case malformed(String)
        case unknown(String)

        public var description: String {
            switch self {
            case .malformed(let message): "not a time zone file: \(message)"
            case .unknown(let name):
                "unknown time zone '\(name)'. Names are those of the package tzdata, such as Europe/Berlin"
            }
        }
    }

    private enum Limits {
        static let fileBytes = 64 << 10
        static let nameBytes = 64
        static let changes = 4_096
    }

    public static let utc = TimeZoneRules(first: 0, changes: [])

    private static let directory = "/usr/share/zoneinfo"
    private static let known = Mutex<[String: TimeZoneRules]>([:])
    /// The weekdays of the dates come back after so many seconds, and with them the rules of summer time.
    private static let cycle: Int64 = 28 * 1_461 / 4 * 86_400

    /// Before the first change.
    private let first: Int64
    /// By time.
    private let changes: [Change]

    private init(first: Int64, changes: [Change]) {
        self.first = first
        self.changes = changes
    }

    /// The zone of that name. Files are read once.
    public static func named(_ name: String) throws(Failure) -> TimeZoneRules {
        if name == "UTC" { return .utc }
        if let rules = known.withLock({ $0[name] }) { return rules }
        let parts = name.split(byte: "/", omittingEmptySubsequences: false)
        guard !name.isEmpty, name.utf8.count <= Limits.nameBytes,
            parts.allSatisfy({ !$0.isEmpty && $0.utf8.first != UInt8(ascii: ".") && !$0.utf8.contains(0) }),
            let bytes = try? Files.read("\(directory)/\(name)", limit: Limits.fileBytes)
        else { throw .unknown(name) }
        let rules = try TimeZoneRules(parsing: bytes)
        known.withLock { $0[name] = rules }
        return rules
    }

    /// Takes the second part of the file, which has times of 64 bits.
    init(parsing bytes: [UInt8]) throws(Failure) {
        var reader = BinaryReader<Failure>(bytes)
        let old = try Header(&reader)
        guard old.version >= UInt8(ascii: "2") else { throw .malformed("version 1 is too old") }
        _ = try reader.raw(old.length(timeBytes: 4))
        let header = try Header(&reader)
        guard header.times <= Limits.changes, header.types > 0 else { throw .malformed("\(header.times) changes") }
        var instants: [Int64] = []
        for _ in 0..<header.times { instants.append(try reader.integer(Int64.self).byteSwapped) }
        let kinds = try reader.raw(header.times)
        var offsets: [Int64] = []
        for _ in 0..<header.types {
            offsets.append(Int64(try reader.integer(Int32.self).byteSwapped))
            _ = try reader.raw(2)
        }
        guard kinds.allSatisfy({ $0 < offsets.count }), zip(instants, instants.dropFirst()).allSatisfy(<),
            offsets.allSatisfy({ abs($0) <= 26 * 3_600 })
        else { throw .malformed("changes are out of order") }
        first = offsets[0]
        var before = offsets[0]
        var changes: [Change] = []
        for (instant, kind) in zip(instants, kinds) {
            let after = offsets[Int(kind)]
            if after != before { changes.append(Change(instant: instant, before: before, after: after)) }
            before = after
        }
        // The last line has the rule for later years, with commas where there is summer time.
        let rule = bytes.dropLast().split(separator: 0x0A, omittingEmptySubsequences: false).last ?? []
        guard !rule.contains(UInt8(ascii: ",")) || (changes.last?.instant ?? 0) > 2_000_000_000 else {
            throw .malformed("it does not list future changes ('zic -b fat' writes them)")
        }
        self.changes = changes
    }

    private struct Header {
        let version: UInt8
        private let leaps, standards, universals, characters: Int
        let times, types: Int

        init(_ reader: inout BinaryReader<Failure>) throws(Failure) {
            guard try reader.raw(4) == Array("TZif".utf8) else { throw .malformed("invalid header") }
            version = try reader.integer(UInt8.self)
            _ = try reader.raw(15)
            var counts: [Int] = []
            for _ in 0..<6 { counts.append(Int(try reader.integer(UInt32.self).byteSwapped)) }
            (universals, standards, leaps) = (counts[0], counts[1], counts[2])
            (times, types, characters) = (counts[3], counts[4], counts[5])
        }

        func length(timeBytes: Int) -> Int {
            times * (timeBytes + 1) + types * 6 + characters + leaps * (timeBytes + 4) + standards + universals
        }
    }

    /// Seconds east of UTC at that instant.
    public func offset(at seconds: Int64) -> Int64 { lastChange(upTo: seconds)?.after ?? first }

    /// The last change that is not after the instant; nil if there is none.
    public func lastChange(upTo seconds: Int64) -> Change? {
        let (instant, cycles) = wrapped(seconds)
        let place = changes.partitioningIndex { $0.instant > instant }
        return place == 0 ? nil : changes[place - 1].moved(by: cycles)
    }

    /// The first change after the instant.
    public func nextChange(after seconds: Int64) -> Change? {
        let (instant, cycles) = wrapped(seconds)
        let place = changes.partitioningIndex { $0.instant > instant }
        return place == changes.count ? nil : changes[place].moved(by: cycles)
    }

    /// The database ends with a year; later ones are as those whose dates have the same weekdays.
    private func wrapped(_ seconds: Int64) -> (instant: Int64, moved: Int64) {
        guard let last = changes.last?.instant, seconds >= last, changes.count > 56, last > 2_000_000_000 else {
            return (seconds, 0)
        }
        let cycles = (seconds - last) / Self.cycle + 1
        return (seconds - cycles * Self.cycle, cycles * Self.cycle)
    }
}

extension TimeZoneRules.Change {
    fileprivate func moved(by seconds: Int64) -> Self {
        Self(instant: instant + seconds, before: before, after: after)
    }
}

extension Array {
    /// The first place whose element is as asked; all behind it are, too.
    fileprivate func partitioningIndex(where isBehind: (Element) -> Bool) -> Int {
        var (low, high) = (0, count)
        while low < high {
            let middle = (low + high) / 2
            if isBehind(self[middle]) { high = middle } else { low = middle + 1 }
        }
        return low
    }
}
