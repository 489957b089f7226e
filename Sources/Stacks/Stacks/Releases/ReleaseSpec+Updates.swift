package import APIClient
package import Compose
package import Model

/// Releases for `martlet.image.update`.
extension ReleaseSpec {
    /// This release once more, with the digests that its services have now. A restart may have changed these.
    package func repeated(over present: [Service]) -> ReleaseSpec {
        var spec = self
        spec.prunes = false
        spec.reruns = [:]
        spec.basis = nil
        spec.keepsChanges = nil
        spec.replacedSpecs = nil
        spec.variableUndo = nil
        spec.renewal = nil
        spec.images = images.mapValues { Image(name: $0.name, former: $0.name) }
        for service in present {
            let (name, running) = (service.name ?? "", service.spec.pinnedImage)
            guard images[name].map({ PinnedImage($0.name).familiarName }) == running.familiarName else { continue }
            spec.images[name] = Image(name: running.description, former: running.description)
        }
        return spec
    }

    /// Gives a newer image to all services with the former one, so that a worker or a migration stays at the version of its server.
    ///
    /// - Returns: the names of these services.
    package mutating func update(_ former: PinnedImage, to image: PinnedImage, restoresData: Bool) -> [String] {
        let places = stack.services.indices.filter {
            stack.services[$0].spec.pinnedImage.familiarName == former.familiarName
        }
        for index in places {
            if image.name != former.name { stack.services[index].spec.setUpdatedImage(image.name) }
            let name = stack.services[index].name
            images[name] = Image(name: image.description, former: images[name]?.former)
            spared.removeAll { $0 == name }
        }
        stack.rollsBack = true
        automatic = AutomaticUpdate(restoresData: restoresData)
        return places.map { stack.services[$0].name }
    }

    /// Gives services newer builds of the images that they have.
    ///
    /// - Parameter digests: by the names of the services.
    package mutating func take(builds digests: [String: String]) {
        for service in stack.services {
            guard let digest = digests[service.name], case var spec = service.spec else { continue }
            // An image that was set by hand has a digest.
            spec.taskTemplate.containerSpec?.image = service.spec.pinnedImage.name
            replace(spec)
            let image = PinnedImage(name: spec.pinnedImage.familiarName, digest: digest)
            images[service.name] = Image(name: image.description, former: images[service.name]?.former)
        }
    }

    /// Replaces the tasks of services that get their first digest. Managers pin an image only when its tasks change.
    package mutating func restartUnpinned(among builds: [String: String], in state: StackState) {
        for service in state.services where service.spec.pinnedImage.digest == nil {
            guard let name = service.name, builds[name] != nil else { continue }
            images[name]?.former = service.spec.pinnedImage.description
            reruns[name] = service.spec.taskTemplate.forceUpdate ?? 0
        }
    }

    /// The running services whose tags a deployment asks about although the files have not changed: those with `pull_policy: always`,
    /// and those that an earlier release got no answer for.
    func servicesToRefresh(after basis: StackBasis?, in state: StackState) -> [Service] {
        let earlier = basis.map { [$0.spec] + (isEdit ? [] : $0.unfinished) } ?? []
        let unresolved = earlier.flatMap { $0.unresolved ?? [] }
        let present = state.services(of: stack.name).byName
        return stack.services.filter { !$0.spec.hasFixedImage && !spared.contains($0.name) }.compactMap { service in
            guard let running = present[service.name],
                running.spec.pinnedImage.familiarName == service.spec.pinnedImage.familiarName
            else { return nil }
            return service.pullsAlways && keepsChanges != true || unresolved.contains(service.name) ? running : nil
        }
    }
}

extension Stack {
    /// Keeps the tags that automatic updates have chosen, for each service whose files still name the same image.
    package mutating func keepUpdatedImages(_ engine: EngineClient) async throws {
        let updated = try await engine.updatedImages(of: name)
        for (index, service) in services.enumerated() {
            guard let images = updated[service.key], images.written == service.spec.labels?[Stack.imageLabel] else {
                continue
            }
            services[index].spec.setUpdatedImage(images.updated)
        }
    }
}

extension EngineClient {
    /// The tags that automatic updates have chosen, beside those of the files, by the names of the services in the files.
    ///
    /// The release knows them better than the services, because a failed update may have left its image in some of them.
    package func updatedImages(of stack: String) async throws -> [String: (written: String, updated: String)] {
        let releases = try await self.releases(of: stack)
        guard let release = releases.last(where: { $0.state == .done || $0.isUnderWay && $0.hasBegunToWrite }) else {
            return [:]
        }
        var result: [String: (written: String, updated: String)] = [:]
        for service in try await spec(of: release).stack.services {
            guard let written = service.spec.labels?[Stack.imageLabel],
                let updated = service.spec.labels?[Label.updatedImage.name]
            else { continue }
            result[service.key] = (written, updated)
        }
        return result
    }
}

extension ServiceSpec {
    /// Whether the stack builds the image or names its digest, so that no registry has a newer one.
    package var hasFixedImage: Bool {
        labels?[Label.built.name] != nil || PinnedImage(labels?[Stack.imageLabel] ?? "").digest != nil
    }

    fileprivate mutating func setUpdatedImage(_ name: String) {
        taskTemplate.containerSpec?.image = name
        labels?[Label.updatedImage.name] = name
    }
}
