public import DockerAPI

extension ServiceSpec {
    /// Whether a label confines containers. Such a label must not be lost by standing in the wrong place.
    public static func isConfiningLabel(_ key: String) -> Bool {
        isPolicyLabel(key) || Isolation.labelNames.contains(key)
    }

    /// The isolation that the labels ask for, or else the container's options.
    public var isolation: Isolation {
        Isolation(labels: labels).completed(by: Isolation(taskTemplate.containerSpec?.hostOptions))
    }

    /// Whether a label of the container counts for its service.
    public static func isAdoptedLabel(_ key: String) -> Bool {
        isConfiningLabel(key) || key == Label.sleep.name || DiscoveryLabel.isOne(key) || TaskChecks.isLabel(key)
            || key == Label.identity.name
    }

    /// Moves those labels from the container to the service, whose own values win.
    public mutating func adoptLabels() {
        for (key, value) in taskTemplate.containerSpec?.labels ?? [:] where Self.isAdoptedLabel(key) {
            labels = (labels ?? [:]).merging([key: value]) { own, _ in own }
            taskTemplate.containerSpec?.labels?[key] = nil
        }
    }
}

extension TaskSpec {
    /// What its container needs of a node's runtimes and user namespaces.
    public var isolationDemand: IsolationDemand {
        IsolationDemand(
            containerSpec?.hostOptions,
            isOnHostNetwork: networks?.contains { $0.target == NetworkAttachmentConfig.host } == true)
    }
}
