import Platform

/// The IDs of containers that belong to no task.
public enum ContainerIdentifier {
    /// 64 hexadecimal digits. The first 12 are the default host name, and have a letter because resolvers do not look up a number.
    public static func random() -> String {
        while true {
            let id = Identifier.randomHex(bytes: 32)
            if UInt64(id.prefix(12)) == nil { return id }
        }
    }
}
