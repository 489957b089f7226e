public import DockerAPI

/// A way from a container to its node. Whoever controls a container with one must be trusted with the node.
public enum NodeReach: Sendable, Equatable, CustomStringConvertible {
    /// A bind mount.
    case path(String)
    /// A volume with driver options, which can name any directory of the node.
    case volume(String)
    case hostNetwork
    /// The network of a container that could not be examined.
    case network(ofContainer: String)
    /// See `HostOptions.reachesHost`.
    case hostOptions
    /// Less isolation than a token or a node requires.
    case withoutIsolation(Isolation)
    case capabilities
    case privilegedCommand
    /// A log option that makes the daemon open a socket or file of the node.
    case logOption(String, value: String)

    public var description: String {
        switch self {
        case .path(let path): "the node's path \(path.prefix(200))"
        case .volume(let name): "the driver options of \(name.isEmpty ? "a volume" : "volume \(name.prefix(200))")"
        case .hostNetwork: "the node's network"
        case .network(let container): "the network of container \(container.prefix(200))"
        case .hostOptions: "the node's devices, namespaces or privileges"
        case .withoutIsolation(let required): "containers without \(required)"
        case .capabilities: "added capabilities"
        case .privilegedCommand: "privileged commands"
        case .logOption(let name, let value): "the log option \(name)=\(value.prefix(200))"
        }
    }
}
