import Platform

/// Which devices a container may use, as `--device-cgroup-rule` says it: `c 13:* rwm`.
public struct DeviceRule: Sendable, Equatable {
    /// `a` for both kinds, `b` or `c`.
    public let type: String
    /// Nil is any.
    public let major: Int64?
    public let minor: Int64?
    /// Some of `rwm`.
    public let access: String

    public init(_ text: String) throws(OptionRefusal) {
        let parts = text.split(byte: " ", omittingEmptySubsequences: false)
        let numbers = parts.count == 3 ? parts[1].split(byte: ":", omittingEmptySubsequences: false) : []
        guard numbers.count == 2, ["a", "b", "c"].contains(parts[0]), (1...3).contains(parts[2].utf8.count),
            parts[2].allSatisfy({ "rwm".contains($0) }), numbers.allSatisfy(Self.isNumber)
        else { throw .invalid("invalid device cgroup rule format: '\(text.prefix(80))'") }
        type = String(parts[0])
        major = Int64(numbers[0])
        minor = Int64(numbers[1])
        access = String(parts[2])
    }

    private static func isNumber(_ text: Substring) -> Bool {
        text == "*" || (!text.isEmpty && text.utf8.count <= 10 && text.utf8.allSatisfy { $0.isDigit })
    }
}
