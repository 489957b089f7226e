internal import Platform
internal import Synchronization

/// The changes of one network, which are encoded once for all nodes that get them. JSON has the changes alone.
public final class SharedNetworkChanges: Codable, Sendable, Equatable {
    public let changes: OverlayNetworkChanges
    private let record = Mutex<[UInt8]?>(nil)

    public init(_ changes: OverlayNetworkChanges) { self.changes = changes }

    public init(from decoder: any Decoder) throws { changes = try OverlayNetworkChanges(from: decoder) }

    public func encode(to encoder: any Encoder) throws { try changes.encode(to: encoder) }

    public static func == (left: SharedNetworkChanges, right: SharedNetworkChanges) -> Bool {
        left === right || left.changes == right.changes
    }

    /// The binary form, whose layout is in docs/design/formats.md.
    func bytes() throws -> [UInt8] {
        if let known = record.withLock({ $0 }) { return known }
        var rest = changes
        rest.packedEndpoints = nil
        rest.ready = []
        var writer = ByteWriter()
        writer.string(changes.id)
        writer.optional(rest == OverlayNetworkChanges(id: rest.id) ? nil : try JSON.encode(rest)) { $0.data($1) }
        writer.optional(changes.packedEndpoints) { $0.data($1.wrappedValue.encoded) }
        writer.list(changes.ready) { $0.string($1) }
        let bytes = writer.bytes
        record.withLock { $0 = bytes }
        return bytes
    }

    /// Reads what `bytes` has written.
    static func read(from reader: inout RecordReader) throws -> SharedNetworkChanges {
        let id = try reader.string()
        let rest = try reader.optional { try JSON.decode(OverlayNetworkChanges.self, from: $0.data()) }
        var changes = rest ?? OverlayNetworkChanges(id: id)
        changes.packedEndpoints = try reader.optional { try Shared(wrappedValue: PackedEndpoints(decoding: $0.data())) }
        changes.ready = try reader.list { try $0.string() }
        return SharedNetworkChanges(changes)
    }
}
