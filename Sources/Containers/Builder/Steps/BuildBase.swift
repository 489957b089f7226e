import Engine
import Images
import Platform

/// The files and configuration behind a name in `FROM` or `COPY --from` that is not a stage.
struct BuildBase: Sendable {
    enum Files: Sendable {
        case image(Image)
        /// The result of another build.
        case layers([ImageStore.StepLayer])
        /// A folder of the client.
        case folder(BuildContext)
    }

    var configuration: ImageConfiguration
    var files: Files

    init(_ image: Image) {
        configuration = image.configuration
        files = .image(image)
    }

    init(_ configuration: ImageConfiguration, _ files: Files) {
        self.configuration = configuration
        self.files = files
    }

    /// Its layers, all of them in the store. Call it within `ImageStore.receiving`.
    func layers(in images: ImageStore, _ cache: BuildCache) async throws -> [ImageStore.StepLayer] {
        let (content, limit) = (images.content, images.uploadLimit)
        switch files {
        case .image(let image): return try await images.stepLayers(of: image)
        case .layers(let layers):
            try await runOnThread(named: "build") {
                for layer in layers where !cache.bringBack(layer.blob, to: content) {
                    throw EngineError(.notFound, "a layer of another build was removed: build it again")
                }
            }
            return layers
        case .folder(let folder):
            return try await runOnThread(named: "build") {
                let layer = try content.storeLayer(folder.path, over: nil, limit: limit, subject: "the build context")
                return [layer].compactMap(\.self)
            }
        }
    }
}
