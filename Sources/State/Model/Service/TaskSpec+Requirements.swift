import DockerAPI

extension TaskSpec {
    /// The images whose files it mounts, or fills volumes with.
    public var mountedImages: [String] {
        containerSpec?.mounts?.compactMap { $0.type == .image ? $0.source : $0.volumeOptions?.seed?.image } ?? []
    }

    /// Whether its container has no network.
    public var hasNoNetwork: Bool { networks?.contains { $0.target == NetworkAttachmentConfig.noNetwork } ?? false }
}
