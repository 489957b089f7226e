import Access
import DockerAPI
import FoundationEssentials
import HTTP
import Images
import Platform

/// The parameters of `POST /build` besides the files (Engine API `ImageBuild`).
struct BuildRequest: Sendable {
    /// Secrets for `RUN --mount=type=secret`, by their IDs: a JSON object with Base64 texts, all of it in Base64. Docker's clients send
    /// secrets by BuildKit's protocol only.
    static let secretsHeader = "X-Martlet-Build-Secrets"

    var options = BuildPlanner.Options()
    /// In the files.
    var dockerfile = "Dockerfile"
    var names: [ImageReference] = []
    var usesCache = true
    /// Asks registries also for images that are here.
    var pulls = false
    var isQuiet = false
    var settings = HostSettings()
    var secrets: [String: [UInt8]] = [:]
    /// SSH agents that the client lends.
    var agents: (any BuildAgents)?
    /// Where the files are, if the client does not lend its folders.
    var remote: String?
    /// Whether the client lends the Dockerfile although the files are elsewhere.
    var lendsDockerfile = false
    /// Replacements for image names in the Dockerfile, as BuildKit's clients send them: `local:FOLDER`,
    /// `docker-image://NAME`.
    var contexts: [String: String] = [:]
    /// For registries, by their names in docker's configuration.
    private var logins: [String: RegistryCredentials] = [:]
    /// Asks the client for what `logins` does not have.
    var login: (@Sendable (ImageReference) async -> RegistryCredentials?)?

    init() {}

    init(_ request: HTTPRequest) throws {
        let query = request.query
        try Self.refuseUnsupported(query)
        if let path = query["dockerfile"], !path.isEmpty { dockerfile = path }
        names = try query.values(of: "t").filter { !$0.isEmpty }.map { try ImageReference($0).withDefaultTag }
        if let named = names.first(where: { $0.digest != nil }) {
            throw HTTPError(.badRequest, "invalid tag \(named): refusing to create a tag with a digest")
        }
        // The other two are BuildKit's ways to send the files.
        if let place = query["remote"], !["", "client-session", "upload-request"].contains(place) { remote = place }
        usesCache = !query.flag("nocache")
        isQuiet = query.flag("q")
        pulls = query.flag("pull")
        options.target = query["target"]
        options.labels = try Self.object(query, "labels", of: String.self)
        // One without a value is not given.
        options.arguments = try Self.object(query, "buildargs", of: String?.self).compactMapValues(\.self)
        try readSettings(query)
        options.allowsHostNetwork = settings.configuration.networkMode == "host"
        try ReachLimit(request).check(reach)
        if let text = request.headers["X-Registry-Config"], !text.isEmpty {
            // Base64 for URLs.
            let plain = text.utf8.map { $0 == 0x2D ? 0x2B : $0 == 0x5F ? 0x2F : $0 }
            do {
                // Clients without logins send `null`.
                let data = Data(base64Encoded: Data(plain)) ?? Data()
                logins = try QuickJSON.decodeLeniently([String: RegistryCredentials].self, from: Array(data))
            } catch {
                throw HTTPError(.badRequest, "the header X-Registry-Config is not JSON in base64")
            }
        }
        if let text = request.headers[Self.secretsHeader] {
            guard let data = Data(base64Encoded: text),
                let found = try? JSONDecoder().decode([String: Data].self, from: data)
            else { throw HTTPError(.badRequest, "invalid header \(Self.secretsHeader)") }
            secrets = found.mapValues { [UInt8]($0) }
        }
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

    /// The client's login at the registry of an image.
    func credentials(for image: ImageReference) async -> RegistryCredentials? {
        let names = image.domain == "docker.io" ? ["https://index.docker.io/v1/", "docker.io"] : [image.domain]
        if let known = names.lazy.compactMap({ logins[$0] }).first(where: { !$0.isEmpty }) { return known }
        return await login?(image)
    }

    private static func refuseUnsupported(_ query: HTTPQuery) throws {
        if query.flag("squash") { throw HTTPError(.notImplemented, "squash is not supported yet") }
        if let platform = query["platform"], !platform.isEmpty, !BuildPlatform.current.serves(platform) {
            throw HTTPError(.notImplemented, "platform=\(platform.prefix(40)) is not supported yet")
        }
        if let security = query["securityopt"], !["", "null", "[]"].contains(security) {
            throw HTTPError(.notImplemented, "securityopt is not supported yet")
        }
    }

    private static func object<Value: Decodable>(
        _ query: HTTPQuery, _ name: String, of type: Value.Type
    ) throws -> [String: Value] {
        guard let text = query[name], !text.isEmpty, text != "null" else { return [:] }
        return try HTTPJSON.decode([String: Value].self, from: Array(text.utf8))
    }

    /// The network and the limits of the containers that steps run in.
    private mutating func readSettings(_ query: HTTPQuery) throws {
        settings.configuration.networkMode = query["networkmode"]
        settings.configuration.extraHosts = query.values(of: "extrahosts").filter { !$0.isEmpty }
        if let text = query["ulimits"], !text.isEmpty, text != "null" {
            settings.configuration.ulimits = try HTTPJSON.decode(
                [HostConfiguration.Ulimit].self, from: Array(text.utf8))
        }
        let number = { (name: String) throws -> Int64? in
            try query.integer(name).flatMap { $0 == 0 ? nil : Int64($0) }
        }
        settings.configuration.memory = try number("memory")
        settings.options.memorySwap = try number("memswap")
        settings.options.cpuShares = try number("cpushares")
        settings.options.cpuPeriod = try number("cpuperiod")
        settings.options.cpuQuota = try number("cpuquota")
        settings.options.sharedMemoryBytes = try number("shmsize")
        if let cpus = query["cpusetcpus"], !cpus.isEmpty { settings.options.cpus = cpus }
        if let nodes = query["cpusetmems"], !nodes.isEmpty { settings.options.memoryNodes = nodes }
    }
}
