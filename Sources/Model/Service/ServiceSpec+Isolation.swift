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

    /// Moves the confining labels from the container to the service, whose own values win.
    public mutating func adoptConfiningLabels() {
        for (key, value) in taskTemplate.containerSpec?.labels ?? [:] where Self.isConfiningLabel(key) {
            labels = (labels ?? [:]).merging([key: value]) { own, _ in own }
            taskTemplate.containerSpec?.labels?[key] = nil
        }
    }
}
