public import Model

/// The labels in which deployments record what they have done. The files do not have them.
extension Stack {
    /// On a service with `build`: the fingerprint of the sources from which a deployment last built its image.
    public static let sourcesLabel = "martlet.stack.sources"

    /// Copies these labels from the running services. Dropping them would be a change, and could replace tasks.
    public mutating func keepRecords(of running: [ServiceSpec]) {
        for index in services.indices {
            guard let spec = running.first(where: { $0.name == services[index].name }) else { continue }
            services[index].spec.keepRecords(of: spec)
        }
    }
}

extension ServiceSpec {
    /// Replaces its records by those of another spec. The record of the sources holds only for the same image.
    public mutating func keepRecords(of other: ServiceSpec?) {
        let images = [self, other].map { PinnedImage($0?.taskTemplate.containerSpec?.image ?? "").familiarName }
        labels?[Stack.sourcesLabel] = images[0] == images[1] ? other?.labels?[Stack.sourcesLabel] : nil
        let renewal = other?.taskTemplate.containerSpec?.labels?[ContainerSpec.renewalLabel]
        taskTemplate.containerSpec?.labels?[ContainerSpec.renewalLabel] = renewal
    }
}
