/// The options of `--security-opt`.
public struct SecurityOptions: Sendable, Equatable {
    /// Which system calls are filtered.
    public enum Seccomp: Sendable, Equatable {
        /// As Docker does.
        case usual
        case unconfined
        /// A profile in Docker's format.
        case profile(String)
    }

    public var forbidsNewPrivileges = false
    public var seccomp = Seccomp.usual
    /// A profile that the host has loaded, or `unconfined`; nil is the usual one.
    public var appArmor: String?
    public var hasWritableCgroups = false

    /// Reads `name=value` words, also `name:value` as former clients write.
    public init(_ words: [String]) throws(OptionRefusal) {
        for word in words {
            // Bytes: a profile is long, and its text is anything.
            guard let mark = word.utf8.firstIndex(where: { $0 == UInt8(ascii: "=") || $0 == UInt8(ascii: ":") }) else {
                switch word {
                case "no-new-privileges": forbidsNewPrivileges = true
                case "writable-cgroups": hasWritableCgroups = true
                case "disable": break
                default: throw .invalid("invalid --security-opt 1: \"\(word.prefix(80))\"")
                }
                continue
            }
            let value = String(word[word.utf8.index(after: mark)...])
            switch word[..<mark] {
            case "no-new-privileges": forbidsNewPrivileges = try Self.flag(value, word)
            case "writable-cgroups": hasWritableCgroups = try Self.flag(value, word)
            case "apparmor": appArmor = value.isEmpty ? nil : value
            case "seccomp":
                seccomp =
                    ["", "builtin"].contains(value) ? .usual : value == "unconfined" ? .unconfined : .profile(value)
            case "label":
                // Containers have no SELinux label here, so there is none to take away.
                guard value == "disable" else { throw .unsupported("--security-opt label is not supported") }
            default: throw .invalid("invalid --security-opt 2: \"\(word.prefix(80))\"")
            }
        }
    }

    /// Whether the container may do what others may not, or has a profile of which that is not known.
    var loosensConfinement: Bool { seccomp != .usual || appArmor != nil || hasWritableCgroups }

    private static func flag(_ value: String, _ word: String) throws(OptionRefusal) -> Bool {
        switch value {
        case "1", "t", "T", "true", "TRUE", "True": return true
        case "0", "f", "F", "false", "FALSE", "False": return false
        default: throw .invalid("invalid --security-opt 2: \"\(word.prefix(80))\"")
        }
    }
}
