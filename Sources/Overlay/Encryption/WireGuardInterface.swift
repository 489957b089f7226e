import Glibc
import Platform

/// A node's WireGuard interface, in a network namespace where there is nothing else.
///
/// The VXLAN devices of encrypted networks have their sockets in that namespace. So their packets leave the node encrypted or not at
/// all, and no others get in. The tunnels' own UDP socket stays in the host's namespace.
struct WireGuardInterface: Sendable {
    static let prefix = "mwg-"

    private static let outputLimit = 4096
    /// For how long one that was just deleted may still have its socket.
    private static let startRetries = 30
    private static let startRetryMicroseconds: UInt32 = 100_000

    let name: String
    let namespace: NetworkNamespace
    let host: Place
    /// Of the key and the settings. It is in memory and ends with the host's uptime, as the interface does. Other nodes would refuse an
    /// older key for as long as the host's clock is behind after a reboot.
    let directory: String
    /// Where `wireguard-go` runs; nil for where the daemon does.
    let cgroup: String?

    private var keyPath: String { "\(directory)/wireguard.key" }
    private var settingsPath: String { "\(directory)/wireguard.conf" }

    // MARK: Abilities

    /// - Parameter isInKernel: what `kernelHasWireGuard` said.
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

    /// Tries it in a namespace that is removed again. This also loads the kernel's module.
    func kernelHasWireGuard() -> Bool {
        let trial = NetworkNamespace.open("\(directory)/wireguard-trial")
        defer { try? trial.remove() }
        do {
            _ = try trial.ensure()
            try trial.run { try RouteSession().perform(RouteSession.createWireGuard("wg0")) }
            return true
        } catch {
            return false
        }
    }

    // MARK: Keys

    var hasKey: Bool { Files.exists(keyPath) }

    /// The node's public key. It gets a private one if it has none.
    func publicKey() throws -> String {
        try Self.checkedKey(run(["pubkey"], input: try privateKey() + "\n"))
    }

    private func privateKey() throws -> String {
        if let known = try? Files.readText(keyPath, limit: Self.outputLimit).trimmed, WireGuardSettings.isKey(known) {
            return known
        }
        let key = try Self.checkedKey(run(["genkey"]))
        try Files.unlink(keyPath)
        try Files.write(keyPath, Array("\(key)\n".utf8), mode: 0o600)
        return key
    }

    private static func checkedKey(_ output: String) throws -> String {
        let key = output.trimmed
        guard WireGuardSettings.isKey(key) else { throw OverlayError(.encryptionUnavailable, "wg printed no key") }
        return key
    }

    // MARK: The interface

    /// Whether it was made, by whichever process.
    var exists: Bool { Files.exists(namespace.path) }

    /// Makes the interface, or finds it, and has it know these peers. Returns how much had to change.
    func ensure(_ settings: WireGuardSettings, isInKernel: Bool) throws -> Int {
        let (name, namespace) = (name, namespace)
        var changes = try namespace.ensure() ? 1 : 0
        let isNew = try namespace.run { try RouteSession().link(named: name) == nil }
        if isNew {
            // What a former one knew, this one does not.
            try Files.unlink(settingsPath)
            try start(port: settings.port, isInKernel: isInKernel)
            changes += 1
        }
        if try configure(settings) { changes += 1 }
        changes += try namespace.run { () throws -> Int in
            let route = try RouteSession()
            guard let link = try route.link(named: name) else {
                throw OverlayError(.kernelRefused, "interface \(name) is gone")
            }
            let own = IPv4Prefix(address: settings.address, length: 32)
            let count = try Segment.ensure(link, has: own, mtu: settings.mtu, route)
            let way = Route(destination: IPv4Prefix(address: .any, length: 0), gateway: nil, link: link.index)
            if try route.routes().contains(way) { return count }
            try route.perform(RouteSession.replaceRoute(way))
            return count + 1
        }
        return changes
    }

    /// The interface is made in the host's namespace, where its UDP socket stays when it moves on.
    private func start(port: UInt16, isInKernel: Bool) throws {
        let (name, namespace) = (name, namespace)
        let program = try isInKernel ? nil : command()
        try host.run {
            let route = try RouteSession()
            if try route.link(named: name) == nil {
                if let program {
                    try Self.launch(program)
                } else {
                    try route.perform(RouteSession.createWireGuard(name))
                }
            }
            // The program goes on in the background. It answers once it has found its interface, which may then move.
            _ = try Self.wg(["show", name, "public-key"])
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
            let target = try namespace.descriptor()
            try route.perform(RouteSession.move(link.index, toNamespace: target.rawValue))
        }
    }

    private static func launch(_ program: ChildProcess.Command) throws {
        for attempt in 0... {
            let (status, output) = try ChildProcess.output(of: program, limit: outputLimit)
            if status.isSuccess { return }
            // "UAPI listen error": the socket has the interface's name.
            guard output.contains("UAPI"), attempt < startRetries else {
                throw OverlayError(
                    .encryptionUnavailable, "wireguard-go ended with \(status): \(output.trimmed.suffix(200))")
            }
            usleep(startRetryMicroseconds)
        }
    }

    /// It ends by itself when its interface is deleted, and outlives the daemon, as containers do.
    private func command() throws -> ChildProcess.Command {
        // With other variables it may not go to the background.
        var command = ChildProcess.Command(
            "wireguard-go", [name], environment: ["PATH": "/usr/sbin:/usr/bin:/sbin:/bin"], workingDirectory: "/")
        command.isSessionLeader = true
        if let cgroup { command.cgroups = try Cgroups.system.makeAccountingGroups(cgroup) }
        return command
    }

    /// Returns whether WireGuard did not know these settings.
    private func configure(_ settings: WireGuardSettings) throws -> Bool {
        let text = settings.text(privateKey: try privateKey())
        if (try? Files.readText(settingsPath)) == text { return false }
        // The file gets its name once its content has taken effect.
        let next = "\(settingsPath).new"
        try Files.unlink(next)
        try Files.write(next, Array(text.utf8), mode: 0o600)
        _ = try run(["syncconf", name, "/dev/stdin"], input: text)
        try Files.rename(next, to: settingsPath)
        return true
    }

    /// Deletes the interface and its namespace. Returns whether there was one. The key stays: the managers know it.
    func remove() throws -> Bool {
        guard exists else { return false }
        let name = name
        // One whose start failed is still in the host's namespace.
        for place in [Place(namespace: namespace), host] where place.namespace?.exists != false {
            try place.run {
                let route = try RouteSession()
                guard let link = try route.link(named: name) else { return }
                try route.perform([RouteSession.deleteLink(link)], ignoring: [ENODEV])
            }
        }
        try namespace.remove()
        try Files.unlink(settingsPath)
        return true
    }

    /// Deletes the key as well, and waits for the end of `wireguard-go`.
    func removeAll() throws {
        let wasThere = try remove()
        for path in [keyPath, settingsPath, "\(settingsPath).new"] { try Files.unlink(path) }
        // The folder of all nodes stays if another one has a key.
        for path in [directory, Files.parent(of: directory)] { rmdir(path) }
        if wasThere, let cgroup { _ = (0..<3).contains { _ in Cgroups.system.removeOnceEmpty(cgroup) } }
        // One that was killed leaves it.
        try Files.unlink("/var/run/wireguard/\(name).sock")
    }

    // MARK: wg(8)

    /// In the interface's namespace: the kernel's own is found there only.
    private func run(_ arguments: [String], input: String = "") throws -> String {
        guard namespace.exists else { return try Self.wg(arguments, input: input) }
        return try namespace.run { try Self.wg(arguments, input: input) }
    }

    /// Ubuntu's AppArmor profile lets `wg` read no file outside of /etc/wireguard, so its input is a pipe.
    private static func wg(_ arguments: [String], input: String = "") throws -> String {
        let (status, output) = try ChildProcess.output(
            of: .init("wg", arguments), input: Array(input.utf8), limit: outputLimit)
        guard status.isSuccess else {
            throw OverlayError(
                .encryptionUnavailable,
                "wg \(arguments.first ?? "") ended with \(status): \(output.trimmed.suffix(200))")
        }
        return output
    }
}
