import Model
import Platform

extension Stack {
    /// Labels the services that name an image which the stack builds, with or without a `build` of their own. The managers then
    /// know that they mean the build, while services of others with that image name mean the registry's.
    mutating func labelBuiltImages() {
        let names = Set(services.compactMap(\.build).flatMap(\.names))
        for place in services.indices {
            let image = PinnedImage(services[place].spec.taskTemplate.containerSpec?.image ?? "")
            if names.contains(image.familiarName) { services[place].spec.labels?[Label.built.name] = "true" }
        }
    }

    /// The builds with the names of their services. A context `service:NAME` is replaced by that service's image, whose build comes
    /// earlier. It stays if that is impossible, which `StackBuild.checkContexts` reports.
    public var orderedBuilds: [(key: String, build: StackBuild)] {
        var waiting = services.compactMap { service in service.build.map { (key: service.key, build: $0) } }
        var ordered: [(key: String, build: StackBuild)] = []
        while !waiting.isEmpty {
            let next = waiting.remove(at: waiting.firstIndex { $0.build.neededService == nil } ?? 0)
            ordered.append(next)
            for index in waiting.indices {
                waiting[index].build.contexts = waiting[index].build.contexts.mapValues {
                    $0 == StackBuild.servicePrefix + next.key ? StackBuild.imagePrefix + next.build.image : $0
                }
            }
        }
        return ordered
    }

    /// The keys of a service and of those whose images its build has as contexts, directly or not.
    public func buildSources(of key: String) -> Set<String> {
        var (found, next) = (Set<String>(), [key])
        while let key = next.popLast() {
            guard found.insert(key).inserted, let build = services.first(where: { $0.key == key })?.build else {
                continue
            }
            next += build.contexts.values.compactMap { $0.after(bytes: StackBuild.servicePrefix).map(String.init) }
        }
        return found
    }
}

extension StackBuild {
    /// Begins a context that is an image.
    public static let imagePrefix = "docker-image://"
    /// Begins a context that is the built image of another service.
    public static let servicePrefix = "service:"

    fileprivate var neededService: Substring? {
        contexts.values.compactMap { $0.after(bytes: Self.servicePrefix) }.min()
    }

    /// Fails if a build of `Stack.orderedBuilds` needs a service that cannot be built before it.
    public func checkContexts() throws(ComposeError) {
        guard let name = neededService?.prefix(80) else { return }
        throw ComposeError(
            "the build of \(image) has service:\(name) in additional_contexts, but \(name) has no build, is in a profile that is off, "
                + "or needs this build. A service with 'scale: 0' is built and not started", at: nil)
    }

    /// The path of the Dockerfile; nil if the files name none.
    public var dockerfilePath: String? { dockerfile.map { $0.hasPrefix(bytes: "/") ? $0 : "\(context)/\($0)" } }

    /// All names that the image gets, as nodes list them.
    public var names: [String] { ([image] + tags).map { PinnedImage($0).familiarName } }
}
