import DockerAPI
import Engine
import HTTP
import Images
import Platform

/// Options of BuildKit's clients for the Dockerfile frontend.
///
/// Source: moby/buildkit, frontend/dockerfile/builder/build.go and frontend/dockerui/config.go.
extension BuildRequest {
    /// Options that change nothing here: they tell of the client, or of features that every build has.
    private static let unneeded: Set<String> = [
        "cache-imports", "cmdline", "contextkey", "frontend.caps", "multi-platform", "source",
    ]

    /// - Throws: `HTTPError` that names an option which is not supported.
    init(frontend options: [String: String]) throws {
        self.init()
        for (name, value) in options {
            let (kind, key) = name.cut(byte: ":")
            switch (String(kind), key.map(String.init)) {
            case ("build-arg", let key?):
                // Those speak to BuildKit itself, and no ARG needs them.
                if !key.hasPrefix("BUILDKIT_") { self.options.arguments[key] = value }
            case ("label", let key?): self.options.labels[key] = value
            case ("vcs", _), ("local-sessionid", _), ("sharedkey", _): break
            case ("context", let key?): contexts[key] = value
            case ("input-metadata", _): break
            case ("attest", let key?):
                throw HTTPError(.notImplemented, "attestations (\(key.prefix(40))) are not supported yet")
            default: try set(name, to: value)
            }
        }
    }

    private mutating func set(_ name: String, to value: String) throws {
        switch name {
        case "filename": if !value.isEmpty { dockerfile = value }
        case "cache-from": cacheImages = value.split(byte: ",").map(String.init)
        case "target": options.target = value
        // With names of stages, the others may come from the cache. They need not.
        case "no-cache": usesCache = false
        case "image-resolve-mode": pulls = value == "pull"
        case "platform":
            guard value.isEmpty || BuildPlatform.current.serves(value) else {
                throw HTTPError(.notImplemented, "platform=\(value.prefix(80)) is not supported yet")
            }
        case "force-network-mode": settings.configuration.networkMode = value
        case "add-hosts":
            settings.configuration.extraHosts = value.split(byte: ",").map { host in
                let (name, address) = host.cut(byte: "=")
                return "\(name):\(address ?? "")"
            }
        case "shm-size": settings.options.sharedMemoryBytes = try Self.number(name, value)
        case "ulimit": settings.configuration.ulimits = try value.split(byte: ",").map(Self.limit)
        case "context": remote = value
        case "dockerfilekey": lendsDockerfile = value == SessionFiles.dockerfile
        case "requestid":
            throw HTTPError(.notImplemented, "the request \(value.prefix(80)) about a Dockerfile is not supported yet")
        case _ where Self.unneeded.contains(name): break
        default:
            if !value.isEmpty {
                throw HTTPError(.notImplemented, "the build option \(name.prefix(80)) is not supported yet")
            }
        }
    }

    private static func number(_ name: String, _ text: some StringProtocol) throws -> Int64 {
        guard let number = Int64(text) else {
            throw HTTPError(.badRequest, "invalid \(name.prefix(80)): \(text.prefix(40))")
        }
        return number
    }

    /// `nofile=1024:2048`.
    private static func limit(_ text: Substring) throws -> HostConfiguration.Ulimit {
        let (name, values) = text.cut(byte: "=")
        let (soft, hard) = (values ?? "").cut(byte: ":")
        let number = try number("ulimit", soft)
        return .init(name: String(name), soft: number, hard: try hard.map { try Self.number("ulimit", $0) } ?? number)
    }
}
