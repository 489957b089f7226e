import Platform

/// How much of the key-value store a task's stack may use. The labels of the task's service set the limits.
public struct DiscoveryLimits: Codable, Sendable, Hashable {
    /// One limit.
    public enum Kind: CaseIterable, Sendable {
        case keys, size, sessions, requests

        package var label: Label {
            switch self {
            case .keys: .maxKeys
            case .size: .maxKeyBytes
            case .sessions: .maxSessions
            case .requests: .maxRequests
            }
        }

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
        values = Kind.allCases.map { kind in labels?[kind.label.name].flatMap(kind.parse) ?? kind.standard }
    }

    public subscript(kind: Kind) -> Int { Kind.allCases.firstIndex(of: kind).map { values[$0] } ?? kind.standard }
}

extension TaskCaller {
    /// The end of an error message: how to raise a limit that this task has reached.
    public func advice(toRaise kind: DiscoveryLimits.Kind) -> String {
        "An administrator can raise the limit with the label \(kind.label)=\(limits[kind] * 2) on the service \(serviceName)"
    }
}

extension ServiceSpec {
    /// The prefixes in `Label.excludeKeys`. `*` is the empty prefix, which excludes all keys.
    public var excludedKeys: [String] {
        (labels?[Label.excludeKeys.name] ?? "").split(byte: ",").flatMap(\.words).map { word in
            String(decoding: word.utf8.last == UInt8(ascii: "*") ? word.utf8.dropLast() : word.utf8, as: UTF8.self)
        }
    }
}
