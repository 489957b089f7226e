package import Model
import Platform

extension ServiceSpec {
    /// The spec as managers keep it after a deployment: a number of replicas that they have chosen stays.
    package func keepingScale(of former: ServiceSpec) -> ServiceSpec {
        guard isScaled, former.isScaled, mode?.replicated != nil, former.mode?.replicated != nil else { return self }
        var spec = self
        spec.mode = former.mode
        return spec
    }

    /// With networks by name, as users know them.
    package func naming(_ networks: [String: String]) -> ServiceSpec {
        var spec = self
        let attached = attachedNetworks.map { attachment in
            var attachment = attachment
            attachment.target = networks[attachment.target] ?? attachment.target
            return attachment
        }
        spec.taskTemplate.networks = attached.isEmpty ? nil : attached
        spec.networks = nil
        return spec
    }

    package var pinnedImage: PinnedImage { PinnedImage(taskTemplate.containerSpec?.image ?? "") }

    /// Whether its image is given without a digest, by one of these names as nodes list them.
    package func namesImage(among names: Set<String>) -> Bool {
        pinnedImage.digest == nil && names.contains(pinnedImage.familiarName)
    }
}
