import Glibc
import Platform

/// The bytes that a container or the whole machine has received and sent up to now.
public struct NetworkTraffic: Sendable {
    public let received: UInt64
    public let sent: UInt64

    fileprivate init(_ interfaces: some Sequence<NetworkCounters>) {
        (received, sent) = interfaces.reduce((0, 0)) { ($0.0 &+ $1.receivedBytes, $0.1 &+ $1.sentBytes) }
    }
}

extension ContainerEngine {
    /// The traffic of the running containers among these, by ID. Those on the host's network are left out.
    public func traffic(of ids: [String]) async -> [String: NetworkTraffic] {
        let processes = ids.compactMap { table[$0] }.filter { $0.isAlive && !$0.sharesHostNetwork }
            .compactMap { record in record.process.map { (record.id, $0.pid) } }
        let found = try? await runOnThread(named: "usage") {
            processes.map { ($0, NetworkTraffic(NetworkCounters.of($1).values)) }
        }
        return Dictionary(found ?? []) { first, _ in first }
    }

    /// The traffic of the machine's own interfaces. Bridges, tunnels and the legs of containers would count the same bytes again.
    public nonisolated func hostTraffic() async -> NetworkTraffic? {
        try? await runOnThread(named: "usage") {
            // In a system container, eth0 is not a device.
            let own = NetworkCounters.of(getpid()).filter {
                $0.key == "eth0" || Files.isDirectory("/sys/class/net/\($0.key)/device/")
            }
            return NetworkTraffic(own.values)
        }
    }
}
