internal import Platform
internal import Store

/// Changes of a catalog as bytes: shorter and quicker than JSON, for commands, rows and copies.
///
/// `format u8`, then for each change its kind as a byte and its members; texts, lists and dictionaries after their u32 length, these
/// in the order of their keys.
public enum CatalogCoding {
    private static let format: UInt8 = 1

    private enum Kind: UInt8 {
        case node = 1
        case service = 2
        case check = 3
        case removeNode = 4
        case removeService = 5
        case removeCheck = 6
    }

    /// The changes as bytes; the same for the same changes.
    public static func encoded(_ changes: [CatalogChange]) -> [UInt8] {
        var writer = ByteWriter(reserving: 1 + changes.count * 128)
        writer.integer(format)
        for change in changes { write(change, to: &writer) }
        return writer.bytes
    }

    /// The changes that the bytes stand for.
    ///
    /// - Throws: `StoreError` for anything that `encoded` does not give.
    public static func changes(from bytes: some Collection<UInt8>) throws -> [CatalogChange] {
        var reader = ByteReader(Array(bytes)[...])
        guard try reader.integer(UInt8.self) == format else {
            throw StoreError(.unknownKind, "changes of the catalog have an unknown format")
        }
        var changes: [CatalogChange] = []
        while !reader.isAtEnd { changes.append(try change(from: &reader)) }
        return changes
    }

    // MARK: Writing

    private static func write(_ change: CatalogChange, to writer: inout ByteWriter) {
        switch change {
        case .put(.node(let node)): write(node, to: &writer)
        case .put(.service(let service)): write(service, to: &writer)
        case .put(.check(let check)): write(check, to: &writer)
        case .removeNode(let name):
            writer.integer(Kind.removeNode.rawValue)
            writer.string(name)
        case .removeService(let node, let id):
            writer.integer(Kind.removeService.rawValue)
            for text in [node, id] { writer.string(text) }
        case .removeCheck(let node, let id):
            writer.integer(Kind.removeCheck.rawValue)
            for text in [node, id] { writer.string(text) }
        }
    }

    private static func write(_ node: CatalogNode, to writer: inout ByteWriter) {
        writer.integer(Kind.node.rawValue)
        for text in [node.id, node.name, node.address] { writer.string(text) }
        write(node.taggedAddresses, to: &writer) { $1.string($0) }
        write(node.meta, to: &writer) { $1.string($0) }
    }

    private static func write(_ service: CatalogService, to writer: inout ByteWriter) {
        writer.integer(Kind.service.rawValue)
        for text in [service.node, service.id, service.name, service.address, service.taskID ?? ""] {
            writer.string(text)
        }
        write(service.tags, to: &writer)
        writer.integer(Int32(clamping: service.port))
        write(service.meta, to: &writer) { $1.string($0) }
        var addresses = service.taggedAddresses
        if let networks = service.networks { addresses[InstanceNetworks.tag] = networks.packed }
        write(addresses, to: &writer) { address, writer in
            writer.string(address.address)
            writer.integer(Int32(clamping: address.port))
        }
        writer.integer(Int32(clamping: service.weights.passing))
        writer.integer(Int32(clamping: service.weights.warning))
        writer.integer(UInt8(service.enableTagOverride ? 1 : 0))
    }

    private static func write(_ check: CatalogCheck, to writer: inout ByteWriter) {
        writer.integer(Kind.check.rawValue)
        for text in [check.node, check.id, check.name, check.status.rawValue, check.notes, check.output] {
            writer.string(text)
        }
        for text in [check.serviceID, check.serviceName, check.type] { writer.string(text) }
        write(check.serviceTags, to: &writer)
    }

    private static func write(_ texts: [String], to writer: inout ByteWriter) {
        writer.integer(UInt32(texts.count))
        for text in texts { writer.string(text) }
    }

    private static func write<Value>(
        _ values: [String: Value], to writer: inout ByteWriter, _ body: (Value, inout ByteWriter) -> Void
    ) {
        writer.integer(UInt32(values.count))
        for (key, value) in values.sorted(by: { CatalogName(exactly: $0.key) < CatalogName(exactly: $1.key) }) {
            writer.string(key)
            body(value, &writer)
        }
    }

    // MARK: Reading

    private static func change(from reader: inout ByteReader) throws -> CatalogChange {
        switch Kind(rawValue: try reader.integer()) {
        case .node: return .put(.node(try node(from: &reader)))
        case .service: return .put(.service(try service(from: &reader)))
        case .check: return .put(.check(try check(from: &reader)))
        case .removeNode: return .removeNode(try reader.string())
        case .removeService: return .removeService(node: try reader.string(), id: try reader.string())
        case .removeCheck: return .removeCheck(node: try reader.string(), id: try reader.string())
        case nil: throw StoreError(.unknownKind, "a change of the catalog has an unknown kind")
        }
    }

    private static func node(from reader: inout ByteReader) throws -> CatalogNode {
        let (id, name, address) = (try reader.string(), try reader.string(), try reader.string())
        return CatalogNode(
            id: id, name: name, address: address, taggedAddresses: try values(from: &reader) { try $0.string() },
            meta: try values(from: &reader) { try $0.string() })
    }

    private static func service(from reader: inout ByteReader) throws -> CatalogService {
        var service = CatalogService(node: try reader.string(), id: try reader.string(), name: try reader.string())
        service.address = try reader.string()
        let task = try reader.string()
        service.taskID = task.isEmpty ? nil : task
        service.tags = try texts(from: &reader)
        service.port = Int(try reader.integer(Int32.self))
        service.meta = try values(from: &reader) { try $0.string() }
        service.taggedAddresses = try values(from: &reader) { reader in
            ServiceAddress(address: try reader.string(), port: Int(try reader.integer(Int32.self)))
        }
        service.networks = service.taggedAddresses.removeValue(forKey: InstanceNetworks.tag).map(
            InstanceNetworks.init(packed:))
        service.weights.passing = Int(try reader.integer(Int32.self))
        service.weights.warning = Int(try reader.integer(Int32.self))
        service.enableTagOverride = try reader.integer(UInt8.self) != 0
        return service
    }

    private static func check(from reader: inout ByteReader) throws -> CatalogCheck {
        let (node, id, name) = (try reader.string(), try reader.string(), try reader.string())
        guard let status = CatalogCheck.Status(rawValue: try reader.string()) else {
            throw StoreError(.malformed, "check \(id) has an unknown status")
        }
        var check = CatalogCheck(node: node, id: id, name: name, status: status)
        check.notes = try reader.string()
        check.output = try reader.string()
        check.serviceID = try reader.string()
        check.serviceName = try reader.string()
        check.type = try reader.string()
        check.serviceTags = try texts(from: &reader)
        return check
    }

    private static func texts(from reader: inout ByteReader) throws -> [String] {
        var texts: [String] = []
        // Not reserved: what says how many there are may be damaged.
        for _ in 0..<(try reader.integer(UInt32.self)) { texts.append(try reader.string()) }
        return texts
    }

    private static func values<Value>(
        from reader: inout ByteReader, _ body: (inout ByteReader) throws -> Value
    ) throws -> [String: Value] {
        var values: [String: Value] = [:]
        for _ in 0..<(try reader.integer(UInt32.self)) {
            let key = try reader.string()
            values[key] = try body(&reader)
        }
        return values
    }
}
