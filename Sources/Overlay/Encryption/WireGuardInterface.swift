import Glibc
import Platform

/// A node's WireGuard interface, in a network namespace where there is nothing else.
///
/// The VXLAN devices of encrypted networks have their sockets in that namespace. So their packets leave the node encrypted or not at
/// all, and no others get in. The tunnels' own UDP socket stays in the host's namespace.
struct WireGuardInterface: Sendable {
    static let prefix = "mwg-"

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

    // MARK: Keys

    var hasKey: Bool { Files.exists(keyPath) }

    /// The node's public key. It gets a private one if it has none.
    func publicKey() throws -> String { try WireGuard.publicKey(of: privateKey()) }

    private func privateKey() throws -> String {
        if let known = try? Files.readText(keyPath).trimmed, WireGuardSettings.isKey(known) { return known }
        let key = try WireGuard.newKey()
        try Files.unlink(keyPath)
        try Files.write(keyPath, Array("\(key)\n".utf8), mode: 0o600)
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
        try host.run {
            let link = try WireGuard.create(name, port: port, isInKernel: isInKernel, cgroup: cgroup)
            let target = try namespace.descriptor()
            try RouteSession().perform(RouteSession.move(link.index, toNamespace: target.rawValue))
        }
    }

    /// Returns whether WireGuard did not know these settings.
    private func configure(_ settings: WireGuardSettings) throws -> Bool {
        let text = settings.text(privateKey: try privateKey())
        if (try? Files.readText(settingsPath)) == text { return false }
        // The file records what has taken effect.
        try Files.unlink(settingsPath)
        try namespace.run { _ = try WireGuard.wg(["syncconf", name, "/dev/stdin"], input: text) }
        try Files.write(settingsPath, Array(text.utf8), mode: 0o600)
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
        try Files.remove(directory)
        // The directory of all nodes stays if another one has a key.
        rmdir(Files.parent(of: directory))
        try WireGuard.cleanUp(after: name, in: wasThere ? cgroup : nil)
    }
}
