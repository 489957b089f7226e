public import DockerAPI
import Platform

/// An image's configuration: what its containers run by default and which layers make its root file system.
///
/// Source: OCI image spec, config.md. The exact bytes live in the content store: their digest is the image's id.
public struct ImageConfiguration: Codable, Sendable {
    /// Defaults for containers of the image: command, environment, user and so on (OCI image spec, `config`).
    public struct Execution: Codable, Sendable {
        /// `{}`, by which JSON writes the members of a set.
        public struct Nothing: Codable, Sendable {
            public init() {}
        }
        public var user: String?
        public var exposedPorts: [String: Nothing]?
        /// "NAME=value" strings.
        public var environment: [String]?
        public var entrypoint: [String]?
        public var command: [String]?
        public var volumes: [String: Nothing]?
        public var workingDirectory: String?
        public var labels: [String: String]?
        public var stopSignal: String?
        public var healthCheck: HealthCheck?
        /// Runs commands that are one string; Docker's extension.
        public var shell: [String]?
        /// Instructions that builds on this image begin with; Docker's extension.
        public var onBuild: [String]?

        public init() {}

        enum CodingKeys: String, CodingKey {
            case user = "User"
            case exposedPorts = "ExposedPorts"
            case environment = "Env"
            case entrypoint = "Entrypoint"
            case command = "Cmd"
            case volumes = "Volumes"
            case workingDirectory = "WorkingDir"
            case labels = "Labels"
            case stopSignal = "StopSignal"
            case healthCheck = "Healthcheck"
            case shell = "Shell"
            case onBuild = "OnBuild"
        }
    }

    /// The layers by the digests of their unpacked tars, lowest first (OCI image spec, `rootfs`).
    public struct RootFileSystem: Codable, Sendable {
        public var type: String
        /// Digests of the uncompressed layers, lowest first.
        public var diffIDs: [ContentDigest]

        enum CodingKeys: String, CodingKey {
            case type
            case diffIDs = "diff_ids"
        }
    }

    /// How one layer came to be (OCI image spec, `history`).
    public struct History: Codable, Sendable {
        public var created: String?
        public var createdBy: String?
        public var comment: String?
        public var emptyLayer: Bool?
        /// The key of the step in the build cache, by which `--cache-from` finds the layer. Martlet's extension.
        public var cacheKey: String?

        enum CodingKeys: String, CodingKey {
            case created, comment
            case createdBy = "created_by"
            case emptyLayer = "empty_layer"
            case cacheKey = "martlet_cache_key"
        }
    }

    public var created: String?
    public var author: String?
    public var architecture: String
    public var variant: String?
    public var os: String
    /// Defaults for containers of this image; absent in an image of a bare root file system.
    public var execution: Execution?
    public var rootFileSystem: RootFileSystem
    public var history: [History]?

    enum CodingKeys: String, CodingKey {
        case created, author, architecture, variant, os, history
        case execution = "config"
        case rootFileSystem = "rootfs"
    }
}

extension ImageConfiguration.RootFileSystem {
    /// Docker leaves out `diff_ids` in an image without layers.
    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        type = try container.decode(String.self, forKey: .type)
        diffIDs = try container.decodeIfPresent([ContentDigest].self, forKey: .diffIDs) ?? []
    }
}

extension ImageConfiguration {
    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        created = try container.decodeIfPresent(String.self, forKey: .created)
        author = try container.decodeIfPresent(String.self, forKey: .author)
        architecture = try container.decodeIfPresent(String.self, forKey: .architecture) ?? ""
        variant = try container.decodeIfPresent(String.self, forKey: .variant)
        // Images that name no system are for Linux, as Docker has it.
        let system = try container.decodeIfPresent(String.self, forKey: .os) ?? ""
        os = system.isEmpty ? "linux" : system
        execution = try container.decodeIfPresent(Execution.self, forKey: .execution)
        rootFileSystem = try container.decode(RootFileSystem.self, forKey: .rootFileSystem)
        history = try container.decodeIfPresent([History].self, forKey: .history)
    }

    /// Reads a configuration and checks that this machine can run it.
    init(_ bytes: [UInt8], of id: ContentDigest) throws(ImageError) {
        do {
            self = try JSON.decodeLeniently(ImageConfiguration.self, from: bytes)
        } catch {
            throw ImageError(.invalid, "\(id) is not a valid image configuration", cause: error)
        }
        guard rootFileSystem.type == "layers" else { throw ImageError(.unsupported, "image \(id) has no layers") }
        guard os == "linux" else {
            throw ImageError(.unsupported, "image \(id) is for \(os.prefix(40)), not for Linux")
        }
    }
}
