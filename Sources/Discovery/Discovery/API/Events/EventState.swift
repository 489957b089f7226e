internal import Platform
public import Store

/// The latest events that users fired: all managers have them.
public struct EventState: StatePart {
    public static let name = "event"

    enum Limits {
        static let events = 256
    }

    /// In the order in which they were fired.
    private(set) var events: [UserEvent] = []
    private var hash: UInt64 = 0

    public init() {}

    /// Gives the event its place in the order.
    ///
    /// - Returns: the rows that differ.
    mutating func append(_ event: UserEvent) -> [RowWrite] {
        var event = event
        event.time = (events.last?.time ?? 0) + 1
        keep(event)
        var writes = [RowWrite(part: Self.name, id: Self.id(of: event), row: event.row)]
        while events.count > Limits.events {
            let former = events.removeFirst()
            hash &-= RowHash.of(Self.name, id: Self.id(of: former), row: former.row)
            writes.append(RowWrite(part: Self.name, id: Self.id(of: former), row: nil))
        }
        return writes
    }

    private mutating func keep(_ event: UserEvent) {
        events.append(event)
        hash &+= RowHash.of(Self.name, id: Self.id(of: event), row: event.row)
    }

    // MARK: Rows

    /// Its time, the highest byte first, so that rows are in its order.
    private static func id(of event: UserEvent) -> [UInt8] { withUnsafeBytes(of: event.time.bigEndian) { Array($0) } }

    /// Takes a row back in, as it was given out; throws `StoreError` `.malformed`.
    public mutating func load(id: [UInt8], row: [UInt8]) throws {
        let event = try UserEvent(row: row)
        guard Self.id(of: event) == id, event.time > events.last?.time ?? 0 else {
            throw StoreError(.malformed, "an event is stored under the ID of another")
        }
        keep(event)
    }

    public var rowsHash: UInt64 { hash }

    /// In the order in which they were fired.
    public func rows(
        after place: [UInt8]?, _ body: (_ id: [UInt8], _ row: [UInt8]) throws -> Bool
    ) rethrows -> [UInt8]? {
        for event in events {
            let id = Self.id(of: event)
            if let place, !place.lexicographicallyPrecedes(id) { continue }
            guard try body(id, event.row) else { return id }
        }
        return nil
    }
}

extension UserEvent {
    private static let format: UInt8 = 1

    /// `format u8, time u64, id, name, payload, node filter, service filter, tag filter`, each text after its u32 length.
    var row: [UInt8] {
        var writer = ByteWriter()
        writer.integer(Self.format)
        writer.integer(time)
        writer.string(id)
        writer.string(name)
        writer.data(payload)
        for filter in [nodeFilter, serviceFilter, tagFilter] { writer.string(filter) }
        return writer.bytes
    }

    init(row: [UInt8]) throws {
        var reader = ByteReader(row[...])
        guard try reader.integer(UInt8.self) == Self.format else {
            throw StoreError(.unknownKind, "an event has an unknown format")
        }
        let time: UInt64 = try reader.integer()
        self.init(
            id: try reader.string(), name: try reader.string(), payload: try reader.data(),
            nodeFilter: try reader.string(), serviceFilter: try reader.string(), tagFilter: try reader.string())
        self.time = time
    }
}

/// The kind `event`: a user fired one. The payload is its row, whose time does not count.
public struct EventCommand: CommandKind {
    public let name = "event"

    public init() {}

    static func command(_ event: UserEvent) -> Command { Command(kind: "event", payload: event.row) }

    /// Never: events only add to the state.
    public func mayUseReserve(_ payload: ArraySlice<UInt8>) -> Bool { false }

    /// - Returns: the event's time, u64.
    public func apply(_ payload: ArraySlice<UInt8>, to state: inout AppliedChanges) throws -> [UInt8] {
        let event = try UserEvent(row: Array(payload))
        var events = state.part(EventState.self)
        let writes = events.append(event)
        var answer = ByteWriter()
        answer.integer(events.events.last?.time ?? 0)
        state.put(events, writes: writes)
        return answer.bytes
    }
}
