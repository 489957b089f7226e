public import Platform

/// Endpoints as bytes, which JSON has as one Base64 text. Each node gets all endpoints of its networks, and JSON objects are slow to read.
///
/// Layout, as `ByteWriter` writes it: `count u32`, and for each `flags u8, task ID, node ID, tunnel u32, address u32`, then the service's ID and name unless
/// they are those of the former endpoint, the task's name without an ID at its end, and `count u32, aliases` if it has any.
public struct PackedEndpoints: Sendable, Equatable {
    /// Bytes that are no list of endpoints.
    public struct Malformed: MalformedBytesError {
        public let reason: String

        /// See `MalformedBytesError`.
        public static func malformed(_ message: String) -> Malformed { Malformed(reason: message) }
    }

    private struct Flags: OptionSet {
        let rawValue: UInt8

        static let isReady = Flags(rawValue: 1)
        static let hasFormerService = Flags(rawValue: 2)
        static let nameEndsWithID = Flags(rawValue: 4)
        static let hasAliases = Flags(rawValue: 8)
        /// The upper four bits are the `Endpoint.Role`, or 0.
        static let roleShift: UInt8 = 4
    }

    /// The bytes of an endpoint whose texts are empty.
    private static let smallestEndpoint = 21

    public private(set) var endpoints: [Endpoint]
    let encoded: [UInt8]

    public init(_ endpoints: [Endpoint]) {
        self.endpoints = endpoints
        encoded = Self.bytes(of: endpoints)
    }

    init(decoding bytes: [UInt8]) throws(Malformed) {
        var reader = BinaryReader<Malformed>(bytes)
        var service = (id: "", name: "")
        let count = Int(try reader.integer(UInt32.self))
        encoded = bytes
        endpoints = []
        endpoints.reserveCapacity(min(count, reader.remaining / Self.smallestEndpoint))
        for _ in 0..<count {
            let flags = Flags(rawValue: try reader.integer(UInt8.self))
            let (taskID, nodeID) = (try reader.string(), try reader.string())
            let (tunnel, address) = (try reader.integer(UInt32.self), try reader.integer(UInt32.self))
            if !flags.contains(.hasFormerService) { service = (try reader.string(), try reader.string()) }
            let name = try reader.string() + (flags.contains(.nameEndsWithID) ? taskID : "")
            var aliases: [String] = []
            if flags.contains(.hasAliases) {
                for _ in 0..<(try reader.integer(UInt32.self)) { aliases.append(try reader.string()) }
            }
            endpoints.append(
                Endpoint(
                    taskID: taskID, taskName: name, serviceID: service.id, serviceName: service.name, nodeID: nodeID,
                    tunnelAddress: IPv4Address(value: tunnel), address: IPv4Address(value: address), aliases: aliases,
                    isReady: flags.contains(.isReady)))
            endpoints[endpoints.count - 1].role = Endpoint.Role(rawValue: flags.rawValue >> Flags.roleShift)
        }
        try reader.expectEnd()
    }

    private static func bytes(of endpoints: [Endpoint]) -> [UInt8] {
        var writer = ByteWriter(reserving: 100 * endpoints.count)
        var service = (id: "", name: "")
        writer.integer(UInt32(endpoints.count))
        for endpoint in endpoints {
            var flags: Flags = endpoint.isReady ? .isReady : []
            var name = endpoint.taskName.utf8[...]
            if name.reversed().starts(with: endpoint.taskID.utf8.reversed()) {
                flags.insert(.nameEndsWithID)
                name = name.dropLast(endpoint.taskID.utf8.count)
            }
            if service == (endpoint.serviceID, endpoint.serviceName) { flags.insert(.hasFormerService) }
            if !endpoint.aliases.isEmpty { flags.insert(.hasAliases) }
            service = (endpoint.serviceID, endpoint.serviceName)
            writer.integer(flags.rawValue | (endpoint.role?.rawValue ?? 0) << Flags.roleShift)
            writer.string(endpoint.taskID)
            writer.string(endpoint.nodeID)
            writer.integer(endpoint.tunnelAddress.value)
            writer.integer(endpoint.address.value)
            if !flags.contains(.hasFormerService) {
                writer.string(service.id)
                writer.string(service.name)
            }
            writer.string(String(decoding: name, as: UTF8.self))
            if flags.contains(.hasAliases) { writer.integer(UInt32(endpoint.aliases.count)) }
            for alias in endpoint.aliases { writer.string(alias) }
        }
        return writer.bytes
    }
}

extension PackedEndpoints: Codable {
    public init(from decoder: any Decoder) throws { try self.init(decoding: Base64Bytes(from: decoder).bytes) }

    public func encode(to encoder: any Encoder) throws { try Base64Bytes(encoded).encode(to: encoder) }
}

extension AssignmentChanges {
    /// The same changes with all endpoints in `OverlayNetworkChanges.endpoints`, as a node applies and stores them.
    public var unpacked: AssignmentChanges {
        var result = self
        result.networkChanges?.networks = (networkChanges?.networks ?? []).map { network in
            var network = network
            if let packed = network.packedEndpoints.take() { network.endpoints = packed.wrappedValue.endpoints }
            return network
        }
        return result
    }
}
