import Platform

extension ServiceSpec {
    /// The beginning of the labels that let managers choose the number of replicas.
    package static let scalePrefix = "martlet.scale."

    /// Whether the managers choose the number of replicas.
    package var isScaled: Bool { labels?.keys.contains { $0.hasPrefix(bytes: Self.scalePrefix) } ?? false }
}
