import Platform

/// Traffic of one network interface (Engine API `ContainerNetworkStats`).
struct NetworkCounters: Encodable, Sendable, Equatable {
    var receivedBytes: UInt64 = 0
    var receivedPackets: UInt64 = 0
    var receiveErrors: UInt64 = 0
    var receiveDrops: UInt64 = 0
    var sentBytes: UInt64 = 0
    var sentPackets: UInt64 = 0
    var sendErrors: UInt64 = 0
    var sendDrops: UInt64 = 0

    enum CodingKeys: String, CodingKey {
        case receivedBytes = "rx_bytes"
        case receivedPackets = "rx_packets"
        case receiveErrors = "rx_errors"
        case receiveDrops = "rx_dropped"
        case sentBytes = "tx_bytes"
        case sentPackets = "tx_packets"
        case sendErrors = "tx_errors"
        case sendDrops = "tx_dropped"
    }

    /// The interfaces of a process's network namespace by name, without loopback. Blocks.
    static func of(_ process: Int32) -> [String: NetworkCounters] {
        parse((try? Files.readText("/proc/\(process)/net/dev", limit: 1 << 20)) ?? "")
    }

    /// Reads /proc/PID/net/dev (proc(5)).
    static func parse(_ text: String) -> [String: NetworkCounters] {
        var result: [String: NetworkCounters] = [:]
        for line in text.split(byte: "\n").dropFirst(2) {
            let halves = line.split(byte: ":", maxSplits: 1)
            guard halves.count == 2 else { continue }
            let name = String(halves[0]).trimmed
            let numbers = halves[1].split(byte: " ").map { UInt64($0) ?? 0 }
            guard numbers.count >= 12, name != "lo" else { continue }
            result[name] = NetworkCounters(
                receivedBytes: numbers[0], receivedPackets: numbers[1], receiveErrors: numbers[2],
                receiveDrops: numbers[3], sentBytes: numbers[8], sentPackets: numbers[9], sendErrors: numbers[10],
                sendDrops: numbers[11])
        }
        return result
    }
}
