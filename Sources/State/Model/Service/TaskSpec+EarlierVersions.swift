import DockerAPI

extension TaskSpec {
    /// Whether a node of the first release would start something else than what is wanted. It leaves out what it does not know: a
    /// volume, for example, and with it the data.
    public var isBeyondFirstRelease: Bool {
        guard let container = containerSpec else { return false }
        if let test = container.healthcheck?.test, !test.isEmpty, test != ["NONE"] { return true }
        if let driver = logDriver, driver.options?.isEmpty == false || !["", "json-file"].contains(driver.name ?? "") {
            return true
        }
        let mounts = container.mounts ?? []
        return container.initProcess == true || container.openStdin == true
            || container.dnsConfig?.nameservers?.isEmpty == false || container.privileges != nil
            || container.hasHooks || container.outOfMemoryScore != nil || container.hostOptions != nil
            || mounts.contains { ![.bind, .tmpfs].contains($0.type) || $0.bindOptions != nil }
    }

    /// Whether it mounts a part of a volume. Earlier versions would mount the whole.
    public var mountsVolumeParts: Bool {
        containerSpec?.mounts?.contains { $0.volumeOptions?.subpath?.isEmpty == false } ?? false
    }

    /// The images whose files it mounts, or fills volumes with. Earlier versions would refuse it.
    public var mountedImages: [String] {
        containerSpec?.mounts?.compactMap { $0.type == .image ? $0.source : $0.volumeOptions?.seed?.image } ?? []
    }

    /// Whether its container has no network. Earlier versions would let it reach the outside.
    public var hasNoNetwork: Bool { networks?.contains { $0.target == NetworkAttachmentConfig.noNetwork } ?? false }

    /// Whether it asks for GPUs or other devices by the Container Device Interface. Earlier versions would refuse it.
    public var requestsDevices: Bool { containerSpec?.hostOptions?.deviceRequests?.isEmpty == false }
}

extension ContainerSpec {
    /// Whether commands run beside its first process.
    public var hasHooks: Bool { postStart?.isEmpty == false || preStop?.isEmpty == false }
}

extension Node {
    /// Whether the node is of the first release. Later ones report the networks of their host.
    public var isOfFirstRelease: Bool { description.hostNetwork == nil }
}
