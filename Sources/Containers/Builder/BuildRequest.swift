import Access
import DockerAPI
import Engine
package import Images
import Platform

/// The settings of one build: everything except its files.
package struct BuildRequest: Sendable {
    var options = BuildPlanner.Options()
    /// The path of the Dockerfile in the context.
    var dockerfile: String
    /// The tags of the new image.
    var names: [ImageReference]
    var usesCache = true
    /// The images whose layers may stand in for steps: `--cache-from`.
    var cacheImages: [String] = []
    /// Whether base images are pulled even if the node has them.
    var pulls = false
    var isQuiet = false
    var settings = HostSettings()
    var secrets: [String: [UInt8]] = [:]
    /// The images that it may use, and the names that it may give.
    var images = ImageLimit.unlimited
    /// SSH agents that the client lends.
    var agents: (any BuildAgents)?
    /// The URL of the context, if the client does not send it.
    var remote: String?
    /// Whether the client lends the Dockerfile although the files are elsewhere.
    var lendsDockerfile = false
    /// Replacements for image names in the Dockerfile, as BuildKit's clients send them: `local:FOLDER`,
    /// `docker-image://NAME` or an address. In `POST /build`, the empty name stands for the main context.
    var contexts: [String: String] = [:]
    /// Credentials by the names of their registries in docker's configuration.
    var logins: [String: RegistryCredentials] = [:]
    /// Asks the client for credentials that are not in `logins`.
    var login: (@Sendable (ImageReference) async -> RegistryCredentials?)?

    /// - Parameters:
    ///   - target: the stage to build; nil for the last one.
    ///   - arguments: values for `ARG` instructions.
    package init(
        names: [ImageReference] = [], dockerfile: String = "Dockerfile", target: String? = nil,
        arguments: [String: String] = [:]
    ) {
        self.names = names
        self.dockerfile = dockerfile
        options.target = target
        options.arguments = arguments
    }

    /// The ways to the node that the steps would have. Each step looks up the container whose network it joins, so that one counts
    /// as unknown.
    var reach: [NodeReach] {
        var outline = ContainerOutline()
        outline.options = settings.options
        outline.isOnHostNetwork = options.allowsHostNetwork
        if let container = settings.configuration.networkMode?.after(bytes: "container:") {
            outline.joined = [.network(ofContainer: String(container))]
        }
        return outline.reach
    }

    /// Refuses a build that would reach the node or a network that the caller may not read, and gives its steps the isolation that the caller's token requires.
    mutating func confine(within limit: ReachLimit) throws {
        try limit.check(reach)
        images = limit.images
        for name in names { try images.checkNaming(name.description) }
        if let caller = limit.limitedCaller { options.cacheScope = "\(caller)\0\(options.cacheScope)" }
        try limit.check(network: settings.configuration.networkMode)
        // A user namespace cannot have the host's network, and builds have no option to leave it.
        settings.options.apply(options.allowsHostNetwork ? Isolation(userNamespace: "host") : limit.isolation)
    }

    /// The replacement for an image name. `alpine` stands for `alpine:latest`, too.
    func context(named name: String) -> String? {
        if let exact = contexts[name] { return exact }
        guard let wanted = try? ImageReference(name).withDefaultTag.description else { return nil }
        return contexts.first { (try? ImageReference($0.key).withDefaultTag.description) == wanted }?.value
    }

    /// The client's login at the registry of an image.
    func credentials(for image: ImageReference) async -> RegistryCredentials? {
        let names = image.domain == "docker.io" ? ["https://index.docker.io/v1/", "docker.io"] : [image.domain]
        if let known = names.lazy.compactMap({ logins[$0] }).first(where: { !$0.isEmpty }) { return known }
        return await login?(image)
    }
}
