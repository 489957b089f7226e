public import Model

/// The labels in which deployments record what they have done. The files do not have them.
extension Stack {
    /// Copies these labels from the running services. Dropping them would be a change, and could replace tasks.
    public mutating func keepRecords(of running: [ServiceSpec]) {
        for index in services.indices {
            guard let spec = running.first(where: { $0.name == services[index].name }) else { continue }
            services[index].spec.keepRecords(of: spec)
        }
    }
}

extension ServiceSpec {
    /// Replaces its records by those of another spec. The records of a build hold only for the same image.
    public mutating func keepRecords(of other: ServiceSpec?) {
        let images = [self, other].map { PinnedImage($0?.taskTemplate.containerSpec?.image ?? "").familiarName }
        for label in [Label.sources.name, Label.stagingBuild.name] {
            labels?[label] = images[0] == images[1] ? other?.labels?[label] : nil
        }
        renewal = other?.renewal
        if let other { updateSeeds(like: other, withOtherImages: false) }
    }

    /// The value of `ContainerSpec.renewalLabel`.
    public var renewal: String? {
        get { taskTemplate.containerSpec?.labels?[ContainerSpec.renewalLabel] }
        set {
            guard newValue != renewal else { return }
            var labels = taskTemplate.containerSpec?.labels ?? [:]
            labels[ContainerSpec.renewalLabel] = newValue
            taskTemplate.containerSpec?.labels = labels
        }
    }

    /// The spec without `renewal` and `VolumeSeed.updates`. A rollback adds these to the settings that it returns to.
    public var withoutVolumeRequests: ServiceSpec {
        var spec = self
        spec.renewal = nil
        if renewal != nil, spec.taskTemplate.containerSpec?.labels == [:] {
            spec.taskTemplate.containerSpec?.labels = nil
        }
        for index in (taskTemplate.containerSpec?.mounts ?? []).indices {
            spec.taskTemplate.containerSpec?.mounts?[index].volumeOptions?.seed?.updates = nil
        }
        return spec
    }

    /// Sets `VolumeSeed.updates` for the volumes that have it in another spec.
    ///
    /// - Parameter withOtherImages: whether it also does so where that changes the files of the volume.
    public mutating func updateSeeds(like other: ServiceSpec, withOtherImages: Bool) {
        let updated = (other.taskTemplate.containerSpec?.mounts ?? []).filter {
            $0.volumeOptions?.seed?.updates == true
        }
        for (index, mount) in (taskTemplate.containerSpec?.mounts ?? []).enumerated() {
            guard let own = mount.volumeOptions?.seed, own.image != nil, own.file == nil,
                let seed = updated.first(where: { $0.source == mount.source })?.volumeOptions?.seed,
                withOtherImages || own.image == seed.image
            else { continue }
            taskTemplate.containerSpec?.mounts?[index].volumeOptions?.seed?.updates = true
        }
    }
}
