import Platform

/// IDs of commands that are run in containers beside the main process. Each begins with half of its container's ID: the exec calls of
/// the Engine API name nothing else, and a manager finds the node by the container.
public enum ExecIdentifier {
    /// Characters that an exec's ID shares with the ID of its container.
    public static let containerCharacters = 32

    /// A new ID, 64 hexadecimal digits.
    public static func random(in containerID: String) -> String {
        containerID.prefix(containerCharacters) + Identifier.randomHex(bytes: 16)
    }
}
