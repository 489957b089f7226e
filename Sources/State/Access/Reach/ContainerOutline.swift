public import DockerAPI
import Platform

/// The settings of a container that decide whether it reaches its node. Containers, tasks, commands and builds are all described
/// this way, as they will run: with inherited mounts, and with the options of volumes that exist already.
public struct ContainerOutline: Sendable {
    /// A mount, by what it shows.
    public enum Mount: Sendable {
        case memory
        case volume(String, hasDriverOptions: Bool)
        /// Files of an image.
        case image
        /// A bind mount, or a mount of an unknown type.
        case path(String)
    }

    public var mounts: [Mount] = []
    public var options = HostOptions()
    public var addedCapabilities: [String] = []
    public var isOnHostNetwork = false
    /// The reach of the container whose network it joins. Programs there trust their loopback interface.
    public var joined: [NodeReach] = []
    /// Whether a hook or an `exec` runs with all privileges.
    public var hasPrivilegedCommand = false
    public var logOptions: [String: String] = [:]
    /// The isolation that the caller's token or the node requires.
    public var requiredIsolation = Isolation()

    public init() {}

    /// The container's ways to its node; empty if it has none.
    public var reach: [NodeReach] {
        var reach: [NodeReach] = []
        for mount in mounts {
            switch mount {
            case .path(let path): reach.append(.path(path))
            case .volume(let name, hasDriverOptions: true): reach.append(.volume(name))
            case .memory, .image, .volume: break
            }
        }
        if isOnHostNetwork { reach.append(.hostNetwork) }
        if options.reachesHost { reach.append(.hostOptions) }
        if Capabilities.exceedDefaults(addedCapabilities) { reach.append(.capabilities) }
        if !Isolation(options).satisfies(requiredIsolation) { reach.append(.withoutIsolation(requiredIsolation)) }
        if hasPrivilegedCommand { reach.append(.privilegedCommand) }
        for (name, value) in logOptions.sorted(by: { $0.key < $1.key }) {
            guard Self.logFiles.contains(name) || name.hasSuffix("-address") && Self.isOnNode(address: value) else {
                continue
            }
            reach.append(.logOption(name, value: value))
        }
        return reach + joined
    }

    private static let logFiles: Set<String> = ["syslog-tls-ca-cert", "syslog-tls-cert", "syslog-tls-key"]

    /// Whether a log address is a unix socket, or a host that means the node itself. Names are not looked up.
    private static func isOnNode(address: String) -> Bool {
        let (scheme, rest) = address.cut(bytes: "://")
        if rest != nil, scheme.hasPrefix(bytes: "unix") { return true }
        var host = rest ?? scheme
        if host.utf8.last != UInt8(ascii: "]"), let colon = host.lastIndex(byte: ":") { host = host[..<colon] }
        if host.hasPrefix(bytes: "["), host.utf8.last == UInt8(ascii: "]") { host = host.dropFirst().dropLast() }
        if host.contains(byte: ":") {
            // ::, ::1, and IPv4 addresses in IPv6 notation.
            return IPv6Address(String(host)).map { $0.high == 0 } ?? true
        }
        if let address = IPv4Address(host), address.description == host { return address.isLoopback || address == .any }
        // The C library also reads 127.1 and 0x7f000001 as addresses.
        let labels = host.lowercased().split(byte: ".")
        guard let last = labels.last, host.utf8.allSatisfy({ $0.isAlphanumeric || ".-_".utf8.contains($0) }) else {
            return true
        }
        let isNumber = last.utf8.allSatisfy(\.isDigit) || last.hasPrefix(bytes: "0x")
        return isNumber || labels.contains { ["localhost", "ip6-localhost", "ip6-loopback"].contains($0) }
    }
}
