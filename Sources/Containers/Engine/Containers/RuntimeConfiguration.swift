/// `config.json` of a bundle: what the OCI runtime is told of a container.
///
/// Source: OCI runtime specification 1.0, config.md and config-linux.md; only the fields that are written here.
struct RuntimeConfiguration: Codable {
    struct Process: Codable {
        struct User: Codable, Equatable {
            var uid: UInt32
            var gid: UInt32
            var additionalGids: [UInt32]?
        }

        struct Capabilities: Codable {
            var bounding: [String]
            var effective: [String]
            var permitted: [String]
            var inheritable: [String]?
        }

        struct Limit: Codable, Equatable {
            var type: String
            var soft: UInt64
            var hard: UInt64
        }

        struct ConsoleSize: Codable, Equatable {
            var height: UInt16
            var width: UInt16
        }

        var terminal: Bool
        var consoleSize: ConsoleSize?
        var user: User
        var args: [String]
        var env: [String]
        var cwd: String
        var capabilities: Capabilities
        var rlimits: [Limit]?
        var noNewPrivileges = false
        /// Nil in those of the first release.
        var oomScoreAdj: Int?
        var apparmorProfile: String?
    }

    struct Root: Codable {
        var path: String
        var readonly: Bool
    }

    struct Mount: Codable, Equatable {
        var destination: String
        var type: String
        var source: String
        var options: [String]
    }

    /// A program that the runtime calls at some moment of the container's life.
    struct Hook: Codable, Equatable {
        var path: String
        /// With its name as the first.
        var args: [String]?
        var env: [String]?
        /// Seconds.
        var timeout: Int64?
    }

    struct Linux: Codable {
        struct Namespace: Codable, Equatable {
            var type: String
            var path: String?
        }

        struct IDMapping: Codable {
            var containerID: UInt32
            var hostID: UInt32
            var size: UInt32
        }

        var namespaces: [Namespace]
        var cgroupsPath: String
        var resources: RuntimeResources
        var devices: [DeviceNode]?
        var seccomp: SeccompFilter?
        var sysctl: [String: String]?
        var maskedPaths: [String]
        var readonlyPaths: [String]
        var rootfsPropagation: String?
        var uidMappings: [IDMapping]?
        var gidMappings: [IDMapping]?
    }

    var ociVersion = "1.0.2"
    var process: Process
    var root: Root
    var hostname: String?
    var mounts: [Mount]
    var linux: Linux
    var annotations: [String: String]?
    /// By the moment: `createContainer`.
    var hooks: [String: [Hook]]?
}
