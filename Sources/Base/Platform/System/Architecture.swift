import Glibc

/// Processor architectures, named as images name them.
public enum Architecture {
    /// This machine's, as `uname -m` prints it.
    public static let machine: String = {
        var names = utsname()
        _ = uname(&names)
        return withUnsafeBytes(of: &names.machine) { String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self) }
    }()

    /// This machine's, such as `amd64` or `arm64`.
    public static let current = name(of: machine)

    /// The name that images use for what `uname -m` prints. Other names are returned in lower case.
    public static func name(of machine: String) -> String {
        switch machine.lowercased() {
        case "x86_64", "x86-64": "amd64"
        case "aarch64": "arm64"
        case "i386", "i686": "386"
        case "armv6l", "armv7l", "armhf": "arm"
        case let other: other
        }
    }
}
