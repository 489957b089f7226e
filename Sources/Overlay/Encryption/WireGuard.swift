import Glibc
import Platform

/// WireGuard as this host has it: in the kernel or as `wireguard-go`, and configured by wg(8).
///
/// These functions block, and work in the network namespace of the calling thread.
enum WireGuard {
    /// The output of `wg show` for `SiteMap.memberLimit` peers fits.
    private static let outputLimit = 1 << 20
    /// A `wireguard-go` whose interface was just deleted may still have its socket.
    private static let startRetries = 30
    private static let startRetryMicroseconds: UInt32 = 100_000

    /// - Parameter isInKernel: the result of `isInKernel(trying:)`.
    /// - Throws: `OverlayError` that says what to install on a node that cannot encrypt.
    static func checkPrograms(isInKernel: Bool) throws(OverlayError) {
        guard Program("wg").path != nil else {
            throw OverlayError(.encryptionUnavailable, "this node cannot encrypt. Install wireguard-tools there")
        }
        if isInKernel { return }
        guard Program("wireguard-go").path != nil else {
            throw OverlayError(
                .encryptionUnavailable,
                "this node cannot encrypt: its kernel has no WireGuard. Install wireguard-go there")
        }
        guard Files.exists("/dev/net/tun") else {
            throw OverlayError(
                .encryptionUnavailable, "this node cannot encrypt: its kernel has neither WireGuard nor /dev/net/tun")
        }
    }

    /// Creates an interface in a namespace that is removed again. This also loads the kernel's module.
    ///
    /// - Parameter path: where that namespace is pinned.
    static func isInKernel(trying path: String) -> Bool {
        let trial = NetworkNamespace.open(path)
        defer { try? trial.remove() }
        do {
            _ = try trial.ensure()
            try trial.run { try RouteSession().perform(RouteSession.createWireGuard("wg0")) }
            return true
        } catch {
            return false
        }
    }

    static func newKey() throws -> String { try checkedKey(wg(["genkey"])) }

    static func publicKey(of privateKey: String) throws -> String {
        try checkedKey(wg(["pubkey"], input: privateKey + "\n"))
    }

    private static func checkedKey(_ output: String) throws -> String {
        let key = output.trimmed
        guard WireGuardSettings.isKey(key) else { throw OverlayError(.encryptionUnavailable, "wg printed no key") }
        return key
    }

    /// Creates an interface unless it exists, and checks that its UDP port is free. The interface is down.
    ///
    /// - Parameter cgroup: where `wireguard-go` runs; nil for where the daemon does.
    static func create(_ name: String, port: UInt16, isInKernel: Bool, cgroup: String?) throws -> Link {
        let route = try RouteSession()
        if try route.link(named: name) == nil {
            if isInKernel {
                try route.perform(RouteSession.createWireGuard(name))
            } else {
                try launch(name, in: cgroup)
            }
        }
        // The program goes on in the background. It answers once it has found its interface, which may then move.
        _ = try wg(["show", name, "public-key"])
        // It opens the port once the interface is up, and would not say that it could not.
        let sockets = try ListeningSocket.all(in: "/proc/thread-self/net", datagrams: true)
        if sockets.contains(where: { $0.port == port }) {
            throw OverlayError(
                .encryptionUnavailable,
                "this node cannot encrypt: another program has UDP port \(port), which WireGuard needs")
        }
        guard let link = try route.link(named: name) else {
            throw OverlayError(.kernelRefused, "interface \(name) is gone")
        }
        return link
    }

    /// `wireguard-go` ends by itself when its interface is deleted, and outlives the daemon, as containers do.
    private static func launch(_ name: String, in cgroup: String?) throws {
        // With other variables it may not go to the background.
        var command = ChildProcess.Command(
            "wireguard-go", [name], environment: ["PATH": "/usr/sbin:/usr/bin:/sbin:/bin"], workingDirectory: "/")
        command.isSessionLeader = true
        if let cgroup { command.cgroups = try Cgroups.system.makeAccountingGroups(cgroup) }
        for attempt in 0... {
            let (status, output) = try ChildProcess.output(of: command, limit: outputLimit)
            if status.isSuccess { return }
            // "UAPI listen error": the socket has the interface's name.
            guard output.contains("UAPI"), attempt < startRetries else {
                throw OverlayError(
                    .encryptionUnavailable, "wireguard-go exited with \(status): \(output.trimmed.suffix(200))")
            }
            usleep(startRetryMicroseconds)
        }
    }

    /// Waits for the end of the `wireguard-go` of an interface that was deleted, and removes what it leaves.
    static func cleanUp(after name: String, in cgroup: String?) throws {
        if let cgroup { _ = (0..<3).contains { _ in Cgroups.system.removeOnceEmpty(cgroup) } }
        // One that was killed leaves it.
        try Files.unlink("/var/run/wireguard/\(name).sock")
    }

    /// Runs wg(8). Ubuntu's AppArmor profile lets it read no file outside of /etc/wireguard, so its input is a pipe.
    @discardableResult
    static func wg(_ arguments: [String], input: String = "") throws -> String {
        let (status, output) = try ChildProcess.output(
            of: .init("wg", arguments), input: Array(input.utf8), limit: outputLimit)
        guard status.isSuccess else {
            throw OverlayError(
                .encryptionUnavailable,
                "wg \(arguments.first ?? "") exited with \(status): \(output.trimmed.suffix(200))")
        }
        return output
    }
}
