import Images

/// The machine that a build runs on and makes images for.
struct BuildPlatform: Sendable {
    let architecture: String

    static let current = BuildPlatform(architecture: ImagePlatform.current.architecture)

    var name: String { "linux/\(architecture)" }

    /// Whether a name such as `linux/arm64/v8` means it.
    func serves(_ name: String) -> Bool {
        name == "linux" || (try? ImagePlatform(name)).map { ImagePlatform.current.satisfies($0) } ?? false
    }

    /// The arguments that every build has.
    var variables: [String: String] {
        var result: [String: String] = [:]
        for prefix in ["TARGET", "BUILD"] {
            result[prefix + "PLATFORM"] = name
            result[prefix + "OS"] = "linux"
            result[prefix + "ARCH"] = architecture
            result[prefix + "VARIANT"] = ""
        }
        return result
    }

    /// The image of `FROM scratch`.
    var emptyImage: ImageConfiguration {
        ImageConfiguration(architecture: architecture)
    }
}
