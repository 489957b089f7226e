import Model
import Platform

extension Stack {
    /// Labels the services that name an image which the stack builds, with or without a `build` of their own. The managers then
    /// know that they mean the build, while services of others with that image name mean the registry's.
    mutating func labelBuiltImages() {
        let names = Set(services.compactMap(\.build).flatMap(\.names))
        for place in services.indices {
            let image = PinnedImage(services[place].spec.taskTemplate.containerSpec?.image ?? "")
            if names.contains(image.familiarName) { services[place].spec.labels?[PinnedImage.builtLabel] = "true" }
        }
    }
}

extension StackBuild {
    /// The path of the Dockerfile; nil if the files name none.
    public var dockerfilePath: String? { dockerfile.map { $0.hasPrefix(bytes: "/") ? $0 : "\(context)/\($0)" } }

    /// All names that the image gets, as nodes list them.
    public var names: [String] { ([image] + tags).map { PinnedImage($0).familiarName } }
}
