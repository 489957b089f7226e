@testable import Overlay

/// Runs the rules of a policy table on one packet, as the kernel would.
struct FilterMachine {
    struct Packet {
        var client: [UInt8]
        var server: [UInt8]
        var transport: UInt8
        var port: UInt16
        /// The server's address and port after the translation of a published port.
        var translated: (address: [UInt8], port: UInt16)?
        var isReply = false
        /// Whether the client, and whether the server, is behind a bridge of the host.
        var isContainer = (client: false, server: false)
    }

    enum Outcome { case allowed, recorded, denied, dropped }

    private let chains: [String: [FilterTable.Rule]]
    private let sets: [String: Set<[UInt8]>]

    init(_ table: FilterTable) {
        chains = Dictionary(uniqueKeysWithValues: table.chains.map { ($0.name, $0.rules) })
        sets = Dictionary(uniqueKeysWithValues: table.sets.map { ($0.name, Set($0.keys)) })
    }

    func outcome(of packet: Packet) -> Outcome {
        var isCounted = false
        let outcome = run("forward", packet, &isCounted) ?? .allowed
        return outcome == .allowed && isCounted ? .recorded : outcome
    }

    /// Nil if the chain returns.
    private func run(_ chain: String, _ packet: Packet, _ isCounted: inout Bool) -> Outcome? {
        rules: for rule in chains[chain] ?? [] {
            var value: [UInt8] = []
            for expression in rule.expressions {
                switch expression {
                case .bitwiseAnd(_, let mask): value = zip(value, mask).map { $0 & $1 }
                case .compare(_, let isEqual, let bytes): if (value == bytes) != isEqual { continue rules }
                case .bound(_, true, let bytes): if value.lexicographicallyPrecedes(bytes) { continue rules }
                case .bound(_, false, let bytes): if bytes.lexicographicallyPrecedes(value) { continue rules }
                case .member(let set, _, let isMember): if sets[set]?.contains(value) != isMember { continue rules }
                case .tally: isCounted = true
                case .reject: return .denied
                case .verdict(.accept): return .allowed
                case .verdict(.drop): return .dropped
                case .verdict(.return): return nil
                case .verdict(.goto(let next)): return run(next, packet, &isCounted)
                case .verdict(.jump(let next)): if let outcome = run(next, packet, &isCounted) { return outcome }
                default: value = packet.load(expression)
                }
            }
        }
        return nil
    }
}

extension FilterMachine.Packet {
    fileprivate func load(_ expression: FilterExpression) -> [UInt8] {
        let number = [FilterExpression].hostOrder
        let (backend, clientPort) = (translated ?? (server, port), UInt16(40_000))
        func group(_ isContainer: Bool) -> [UInt8] {
            number(isContainer ? InterfaceGroup.containerBridges.rawValue : 0)
        }
        switch expression {
        case .payload(.network, let offset, _, _):
            return [8, 12].contains(offset) != isReply ? client : backend.address
        case .payload(.transport, let offset, 2, _):
            return (offset == 0) != isReply ? clientPort.bytes : backend.port.bytes
        case .meta(.transportProtocol, _): return [transport]
        case .meta(.inputInterfaceGroup, _): return group(isReply ? isContainer.server : isContainer.client)
        case .meta(.outputInterfaceGroup, _): return group(isReply ? isContainer.client : isContainer.server)
        case .conntrack(.state, _): return number(isReply ? 2 : 8)
        case .conntrack(.direction, _): return [isReply ? 1 : 0]
        case .conntrack(.status, _): return number((isReply ? 8 : 0) | (translated == nil ? 0 : 32))
        case .tuple(.source, let isOfReply, _): return isOfReply ? backend.address : client
        case .tuple(.destination, false, _): return server
        case .tuple(.destinationPort, false, _): return port.bytes
        case .tuple(.sourcePort, true, _): return backend.port.bytes
        default: preconditionFailure("the machine does not know \(expression)")
        }
    }
}
