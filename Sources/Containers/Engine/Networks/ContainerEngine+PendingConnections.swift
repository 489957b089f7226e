import Overlay
import Platform

extension ContainerEngine {
    private static let patienceWithPrograms: Duration = .seconds(3)

    /// The TCP ports on which a container that runs accepts connections from others, and if wanted also those on loopback addresses.
    public func openPorts(of id: String, withLoopback: Bool) async -> Set<UInt16> {
        guard let pid = table[id]?.process?.pid else { return [] }
        let sockets = try? await runOnThread(named: "ports") { try ListeningSocket.all(in: "/proc/\(pid)/net") }
        return Set((sockets ?? []).filter { withLoopback || !$0.isLoopback }.map(\.port))
    }

    /// Waits until the programs of a container that runs have accepted their connections, or have had a few seconds for it: the kernel
    /// resets those that wait when a program ends its listening. One that is unhealthy gets no time.
    public func connectionsAreAccepted(by id: String) async {
        let end = time.monotonic + Self.patienceWithPrograms
        while time.monotonic < end, let record = table[id], record.health?.status != .unhealthy,
            let pid = record.process?.pid
        {
            let sockets = try? await runOnThread(named: "accept") { try ListeningSocket.all(in: "/proc/\(pid)/net") }
            guard let sockets, sockets.contains(where: { $0.pending > 0 }) else { return }
            do { try await time.pause(for: .milliseconds(50)) } catch { return }
        }
    }
}

extension ContainerRecord {
    /// The TCP ports that the image of a task's container exposes, sorted.
    public var exposedPorts: [UInt16] {
        (specification.network.place?.exposedPorts ?? []).filter { $0.transport == .tcp }.map(\.number)
    }
}
