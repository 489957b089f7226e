import Overlay
import Platform

/// A container that another one finds by a name of its own: `CONTAINER[:ALIAS]`, the argument of `--link`.
struct ContainerLink: Equatable {
    /// A name or ID.
    var container: String
    var alias: String

    init(_ text: String) {
        let parts = text.split(byte: ":", maxSplits: 1).map { String($0) }
        let name = parts.first ?? ""
        container = name.hasPrefix("/") ? String(name.dropFirst()) : name
        // Clients that read a link from a container and set it again name the alias as `/web/db`.
        alias = parts.last?.split(byte: "/").last.map(String.init) ?? container
    }

    /// As Docker shows it: `/db:/web/database`.
    func text(of parent: String) -> String { "/\(container):/\(parent)/\(alias)" }

    func target(in members: [String: LocalNetworks.Member]) -> (String, LocalNetworks.Member)? {
        let found = members.first {
            $0.value.name == container || (container.utf8.count >= 12 && $0.key.hasPrefix(container))
        }
        let renamed = found ?? members.first { $0.value.formerNames.contains(container) }
        return renamed.map { ($0.key, $0.value) }
    }

    /// The variables that tell a container on the default network of the other one.
    ///
    /// Source: moby, daemon/links/links.go.
    ///
    /// - Parameters:
    ///   - parent: the name of the container that gets them.
    ///   - ports: those that the other one exposes.
    ///   - environment: the other one's.
    func variables(
        for parent: String, address: IPv4Address, ports: [ContainerPort], environment: [String]
    ) -> [String] {
        let prefix = alias.uppercased().split(byte: "-", omittingEmptySubsequences: false).joined(separator: "_")
        let ports = ports.sorted()
        let url = { (port: ContainerPort) in "\(port.transport.rawValue)://\(address):\(port.number)" }
        var result: [String] = []
        if let first = ports.first { result.append("\(prefix)_PORT=\(url(first))") }
        for port in ports {
            let name = "\(prefix)_PORT_\(port.number)_\(port.transport.rawValue.uppercased())"
            result += [
                "\(name)=\(url(port))", "\(name)_ADDR=\(address)", "\(name)_PORT=\(port.number)",
                "\(name)_PROTO=\(port.transport.rawValue)",
            ]
        }
        result.append("\(prefix)_NAME=/\(parent)/\(alias)")
        for setting in environment {
            let parts = setting.split(byte: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard parts.count == 2, parts[0] != "HOME", parts[0] != "PATH" else { continue }
            result.append("\(prefix)_ENV_\(setting)")
        }
        return result
    }
}
