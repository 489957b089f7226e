import Engine
import Images

/// `--cache-from`: the history of each built image has the cache keys of its steps, so that another node can use its layers.
extension ImageBuild {
    /// Finds or pulls the images. A missing one is only a warning, because the first build of a pipeline has none.
    nonisolated(nonsending) func findingCacheImages(for given: Plan) async -> Plan {
        var plan = given
        for name in Set(request.cacheImages).sorted() where request.usesCache {
            do { plan.cacheImages.append(try await image(name) { _ in }) } catch {
                plan.graph.warnings.append("the cache of \(name.prefix(200)) is not used: \(error)")
            }
        }
        return plan
    }

    /// The results of the images' steps, by their keys. Call it within `ImageStore.receiving`.
    func importedSteps(of images: [Image]) async throws -> [String: BuildCache.Entry] {
        let store = builder.node.images
        var entries: [String: BuildCache.Entry] = [:]
        for image in images {
            // From the top, because the history of a base image may be incomplete.
            var layers = try await store.stepLayers(of: image)
            for step in (image.configuration.history ?? []).reversed() {
                let layer = step.emptyLayer == true ? nil : layers.popLast()
                guard let key = step.cacheKey, let created = step.created,
                    layer.map({ store.content.contains($0.blob) }) ?? (step.emptyLayer == true)
                else { continue }
                entries[key] = BuildCache.Entry(layer: layer, created: created, text: step.createdBy ?? "", key: key)
            }
        }
        return entries
    }
}
