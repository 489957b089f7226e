public import DockerAPI

/// Security settings of a service's containers (Engine API `ContainerSpec.Privileges`).
public struct Privileges: Codable, Sendable, Equatable {
    /// Which system calls are filtered.
    public struct Seccomp: Codable, Sendable, Equatable {
        /// Docker's profile, none, or one that comes with it.
        public enum Mode: String, Codable, Sendable, AbsentWhenEmpty { case `default`, unconfined, custom }

        public var mode: Mode?
        /// For `custom`: a profile in Docker's format, in base64.
        public var profile: Base64Bytes?

        public init(mode: Mode?, profile: Base64Bytes? = nil) {
            self.mode = mode
            self.profile = profile
        }

        enum CodingKeys: String, CodingKey {
            case mode = "Mode"
            case profile = "Profile"
        }
    }

    /// Whether AppArmor holds the container to its profile.
    public struct AppArmor: Codable, Sendable, Equatable {
        /// The default profile, or none.
        public enum Mode: String, Codable, Sendable, AbsentWhenEmpty { case `default`, disabled }

        public var mode: Mode?

        public init(mode: Mode?) { self.mode = mode }

        enum CodingKeys: String, CodingKey { case mode = "Mode" }
    }

    /// Only taken to be refused, unless it takes labels away.
    public struct SELinuxContext: Codable, Sendable, Equatable {
        public var isDisabled: Bool?

        enum CodingKeys: String, CodingKey { case isDisabled = "Disable" }
    }

    public var seccomp: Seccomp?
    public var appArmor: AppArmor?
    public var forbidsNewPrivileges: Bool?
    public var labels: SELinuxContext?

    public init() {}

    enum CodingKeys: String, CodingKey {
        case seccomp = "Seccomp"
        case appArmor = "AppArmor"
        case forbidsNewPrivileges = "NoNewPrivileges"
        case labels = "SELinuxContext"
    }

    /// The same as words of `--security-opt`.
    var securityOptions: [String] {
        var words: [String] = []
        switch seccomp?.mode {
        case .unconfined: words.append("seccomp=unconfined")
        case .custom: words.append("seccomp=" + String(decoding: seccomp?.profile?.bytes ?? [], as: UTF8.self))
        case .default, nil: break
        }
        if appArmor?.mode == .disabled { words.append("apparmor=unconfined") }
        if forbidsNewPrivileges == true { words.append("no-new-privileges") }
        if let labels { words.append(labels.isDisabled == true ? "label=disable" : "label=context") }
        return words
    }
}

extension ContainerSpec {
    /// All it asks of its hosts, wherever the Engine API has a field for it.
    public var options: HostOptions {
        var result = hostOptions ?? HostOptions()
        if let initProcess { result.hasInit = initProcess }
        if let outOfMemoryScore { result.outOfMemoryScore = outOfMemoryScore }
        let words = privileges?.securityOptions ?? []
        if !words.isEmpty { result.securityOptions = (result.securityOptions ?? []) + words }
        return result
    }
}
