public import Model

/// The labels in which deployments record what they have done. The files do not have them.
extension Stack {
    /// On a service with `build`: the fingerprint of the sources from which a deployment last built its image.
    public static let sourcesLabel = "martlet.stack.sources"

    /// Copies these labels from the running services. Dropping them would be a change, and could replace tasks.
    public mutating func keepRecords(of running: [ServiceSpec]) {
        for index in services.indices {
            guard let spec = running.first(where: { $0.name == services[index].name }) else { continue }
            let images = [spec, services[index].spec].map { PinnedImage($0.taskTemplate.containerSpec?.image ?? "") }
            if images[0].familiarName == images[1].familiarName {
                services[index].spec.labels?[Self.sourcesLabel] = spec.labels?[Self.sourcesLabel]
            }
            let renewal = spec.taskTemplate.containerSpec?.labels?[ContainerSpec.renewalLabel]
            services[index].spec.taskTemplate.containerSpec?.labels?[ContainerSpec.renewalLabel] = renewal
        }
    }
}
