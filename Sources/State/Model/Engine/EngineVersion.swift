import Platform

/// Version of the daemon (`GET /version`).
public struct EngineVersion: Codable, Sendable, Equatable {
    public var platform: PlatformName
    public var version: String
    public var apiVersion: String
    public var minAPIVersion: String
    public var gitCommit: String
    public var goVersion = ""
    public var os: String
    public var arch: String
    public var kernelVersion: String
    public var buildTime = ""
    public var components: [Component]

    public init(version: String, gitCommit: String, architecture: String, kernelVersion: String) {
        platform = PlatformName(name: "Martlet")
        self.version = version
        apiVersion = EngineAPI.newest
        minAPIVersion = EngineAPI.oldest
        self.gitCommit = gitCommit
        os = "linux"
        arch = architecture
        self.kernelVersion = kernelVersion
        components = [Component(name: "clusterd", version: version, details: ["ApiVersion": EngineAPI.newest])]
    }

    enum CodingKeys: String, CodingKey {
        case platform = "Platform"
        case version = "Version"
        case apiVersion = "ApiVersion"
        case minAPIVersion = "MinAPIVersion"
        case gitCommit = "GitCommit"
        case goVersion = "GoVersion"
        case os = "Os"
        case arch = "Arch"
        case kernelVersion = "KernelVersion"
        case buildTime = "BuildTime"
        case components = "Components"
    }

    /// The daemon's name.
    public struct PlatformName: Codable, Sendable, Equatable {
        public var name: String

        public init(name: String) { self.name = name }

        enum CodingKeys: String, CodingKey { case name = "Name" }
    }

    /// One of the programs that make up the engine.
    public struct Component: Codable, Sendable, Equatable {
        public var name: String
        public var version: String
        public var details: [String: String]

        public init(name: String, version: String, details: [String: String]) {
            self.name = name
            self.version = version
            self.details = details
        }

        enum CodingKeys: String, CodingKey {
            case name = "Name"
            case version = "Version"
            case details = "Details"
        }
    }
}

/// The versions of the Engine API that are spoken.
public enum EngineAPI {
    /// Newest version of the API, for `Api-Version`.
    public static let newest = "1.47"
    public static let oldest = "1.24"
    /// Version of Martlet, for `clusterd --version`.
    public static let product = "0.7.0"

    /// Whether a version of Martlet, such as "0.5.0", precedes the oldest accepted release. False for any other text.
    public static func isTooOld(_ version: String) -> Bool {
        let numbers = { (text: String) in text.split(byte: ".").compactMap { Int($0) } }
        let given = numbers(version)
        return given.count == 3 && given.lexicographicallyPrecedes(numbers(ProtocolVersion.oldestAcceptedRelease))
    }
}
