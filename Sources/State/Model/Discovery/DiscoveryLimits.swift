import Platform

/// How much of the key-value store a task's stack may use. The labels of the task's service set the limits.
public struct DiscoveryLimits: Codable, Sendable, Hashable {
    /// One limit. The raw value is its label.
    public enum Kind: String, CaseIterable, Sendable {
        case keys = "martlet.discovery.max-keys"
        /// Bytes of all keys and values.
        case size = "martlet.discovery.max-size"
        case sessions = "martlet.discovery.max-sessions"
        /// Requests per second on each node.
        case requests = "martlet.discovery.max-requests"

        /// The limit without a label. Only an administrator can exceed it.
        public var standard: Int {
            switch self {
            case .keys: 10_000
            case .size: 16 << 20
            case .sessions: 256
            case .requests: 200
            }
        }

        /// Parses the value of the label. Nil unless it is a positive number, or for `size` a positive size such as `64m`.
        public func parse(_ text: String) -> Int? {
            let value: Int? = self == .size ? Quantity.bytes(text).flatMap { Int(exactly: $0) } : Int(text)
            return value.flatMap { (1...1 << 40).contains($0) ? $0 : nil }
        }
    }

    private let values: [Int]

    /// An invalid label counts as absent. The managers refuse it when a service is written.
    public init(labels: [String: String]?) {
        values = Kind.allCases.map { kind in labels?[kind.rawValue].flatMap(kind.parse) ?? kind.standard }
    }

    public subscript(kind: Kind) -> Int { Kind.allCases.firstIndex(of: kind).map { values[$0] } ?? kind.standard }
}

extension TaskCaller {
    /// The end of an error message: how to raise a limit that this task has reached.
    public func advice(toRaise kind: DiscoveryLimits.Kind) -> String {
        "An administrator can raise the limit with the label \(kind.rawValue)=\(limits[kind] * 2) on the service \(serviceName)"
    }
}

extension BackupLabel {
    /// On a service: prefixes of keys, relative to that of its stack and separated by commas, that no restore or copy takes.
    public static let excludeKeys = "martlet.backup.exclude-keys"
}

extension ServiceSpec {
    /// The prefixes in `BackupLabel.excludeKeys`. `*` is the empty prefix, which excludes all keys.
    public var excludedKeys: [String] {
        (labels?[BackupLabel.excludeKeys] ?? "").split(byte: ",").flatMap(\.words).map { word in
            String(decoding: word.utf8.last == UInt8(ascii: "*") ? word.utf8.dropLast() : word.utf8, as: UTF8.self)
        }
    }
}
