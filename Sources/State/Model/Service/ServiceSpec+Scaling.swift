import Platform

extension ServiceSpec {
    /// Whether the managers choose the number of replicas.
    package var isScaled: Bool { labels?.keys.contains { $0.hasPrefix(bytes: Label.scalePrefix) } ?? false }
}
