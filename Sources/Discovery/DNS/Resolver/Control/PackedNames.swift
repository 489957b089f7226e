import FoundationEssentials
import Platform

/// Names in a short binary form, for the control socket and the name file: as JSON objects they take thirty times the processor
/// time, and they are sent whenever a container starts or ends.
///
/// Layout, as `ByteWriter` writes it: `format u8, revision u64, networks u32`, each: `ID, name, subnets u32`, each `address u32,
/// length u8`; `entries u32`, each `name, addresses u32`, each an address; `pointers u32`, each an address and a name. An address
/// is `4 u8` or `6 u8` and its bytes.
struct PackedNames: Codable, Sendable {
    private static let format: UInt8 = 1

    let state: NameState

    init(_ state: NameState) { self.state = state }

    init(from decoder: any Decoder) throws {
        state = try Self.unpack([UInt8](decoder.singleValueContainer().decode(Data.self)))
    }

    func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(Data(Self.pack(state)))
    }

    // MARK: Writing

    static func pack(_ state: NameState) -> [UInt8] {
        var writer = ByteWriter(reserving: 1 << 12)
        writer.integer(format)
        writer.integer(state.revision)
        writer.integer(UInt32(state.networks.count))
        for network in state.networks {
            writer.string(network.id)
            writer.string(network.name)
            writer.integer(UInt32(network.subnets.count))
            for subnet in network.subnets {
                writer.integer(subnet.address.value)
                writer.integer(UInt8(subnet.length))
            }
            writer.integer(UInt32(network.entries.count))
            for entry in network.entries {
                writer.string(entry.name)
                writer.integer(UInt32(entry.addresses.count))
                for address in entry.addresses { write(address, to: &writer) }
            }
            writer.integer(UInt32(network.pointers.count))
            for pointer in network.pointers {
                write(pointer.address, to: &writer)
                writer.string(pointer.name)
            }
        }
        return writer.bytes
    }

    private static func write(_ address: HostAddress, to writer: inout ByteWriter) {
        switch address {
        case .ipv4(let address):
            writer.integer(UInt8(4))
            writer.integer(address.value)
        case .ipv6(let address):
            writer.integer(UInt8(6))
            writer.integer(address.high)
            writer.integer(address.low)
        }
    }

    // MARK: Reading

    private typealias Reader = BinaryReader<ResolverError>

    static func unpack(_ bytes: [UInt8]) throws(ResolverError) -> NameState {
        var reader = Reader(bytes)
        let format = try reader.integer(UInt8.self)
        guard format == Self.format else { throw .malformed("names of format \(format)") }
        var state = NameState(revision: try reader.integer())
        state.networks = try list(&reader) { reader throws(ResolverError) in
            var network = NetworkNames(id: try reader.string(), name: try reader.string())
            network.subnets = try list(&reader) { reader throws(ResolverError) in
                let address = IPv4Address(value: try reader.integer())
                let length = Int(try reader.integer(UInt8.self))
                guard length <= 32 else { throw .malformed("a subnet of length \(length)") }
                return IPv4Prefix(address: address, length: length)
            }
            network.entries = try list(&reader) { reader throws(ResolverError) in
                let name = try reader.string()
                return NameEntry(name: name, addresses: try list(&reader, address))
            }
            network.pointers = try list(&reader) { reader throws(ResolverError) in
                NamePointer(address: try address(&reader), name: try reader.string())
            }
            return network
        }
        try reader.expectEnd()
        return state
    }

    private static func address(_ reader: inout Reader) throws(ResolverError) -> HostAddress {
        switch try reader.integer(UInt8.self) {
        case 4: .ipv4(IPv4Address(value: try reader.integer()))
        case 6: .ipv6(IPv6Address(high: try reader.integer(), low: try reader.integer()))
        case let kind: throw .malformed("an address of kind \(kind)")
        }
    }

    /// Grows with what is there, whatever number stands before it.
    private static func list<Element>(
        _ reader: inout Reader, _ next: (inout Reader) throws(ResolverError) -> Element
    ) throws(ResolverError) -> [Element] {
        var elements: [Element] = []
        for _ in 0..<(try reader.integer(UInt32.self)) { elements.append(try next(&reader)) }
        return elements
    }
}
