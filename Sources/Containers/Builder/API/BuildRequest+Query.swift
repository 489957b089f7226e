import Access
import DockerAPI
import Engine
import FoundationEssentials
import HTTP
import Images
import Platform

/// The query and headers of `POST /build` (Engine API `ImageBuild`).
extension BuildRequest {
    /// Secrets for `RUN --mount=type=secret`, by their IDs: a JSON object with Base64 texts, all of it in Base64. Docker's clients send
    /// secrets by BuildKit's protocol only.
    static let secretsHeader = "X-Martlet-Build-Secrets"
    private static let contextLimit = 100

    init(_ request: HTTPRequest) throws {
        self.init()
        let query = request.query
        try Self.refuseUnsupported(query)
        if let path = query["dockerfile"], !path.isEmpty { dockerfile = path }
        names = try query.values(of: "t").filter { !$0.isEmpty }.map { try ImageReference($0).withDefaultTag }
        if let named = names.first(where: { $0.digest != nil }) {
            throw HTTPError(.badRequest, "invalid tag \(named): refusing to create a tag with a digest")
        }
        // The other two are BuildKit's ways to send the files.
        if let place = query["remote"], !["", "client-session", "upload-request"].contains(place) { remote = place }
        contexts = try Self.object(query, "contexts", of: String.self)
        guard contexts.count <= Self.contextLimit else {
            throw HTTPError(.badRequest, "a build can have at most \(Self.contextLimit) contexts")
        }
        usesCache = !query.flag("nocache")
        if let text = query["cachefrom"], !text.isEmpty {
            cacheImages = try HTTPJSON.decode([String]?.self, from: Array(text.utf8)) ?? []
        }
        isQuiet = query.flag("q")
        pulls = query.flag("pull")
        options.target = query["target"]
        options.labels = try Self.object(query, "labels", of: String.self)
        // One without a value is not given.
        options.arguments = try Self.object(query, "buildargs", of: String?.self).compactMapValues(\.self)
        try readSettings(query)
        options.allowsHostNetwork = settings.configuration.networkMode == "host"
        options.cacheScope = request.headers[ImageLimit.buildingStackField].map { $0 + "\0" } ?? ""
        try confine(within: ReachLimit(request))
        if let text = request.headers["X-Registry-Config"], !text.isEmpty {
            // Base64 for URLs.
            let plain = text.utf8.map { $0 == 0x2D ? 0x2B : $0 == 0x5F ? 0x2F : $0 }
            do {
                // Clients without logins send `null`.
                let data = Data(base64Encoded: Data(plain)) ?? Data()
                logins = try JSON.decodeLeniently([String: RegistryCredentials].self, from: Array(data))
            } catch {
                throw HTTPError(.badRequest, "the header X-Registry-Config is not JSON in base64")
            }
        }
        if let text = request.headers[Self.secretsHeader] {
            guard let data = Data(base64Encoded: text),
                let found = try? JSON.decode([String: Data].self, from: Array(data))
            else { throw HTTPError(.badRequest, "invalid header \(Self.secretsHeader)") }
            secrets = found.mapValues { [UInt8]($0) }
        }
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
