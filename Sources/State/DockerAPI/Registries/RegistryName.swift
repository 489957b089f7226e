import Platform

/// How registries are named: in images, and in the logins of docker's configuration file.
public enum RegistryName {
    /// Docker Hub, where images without a registry in their name come from.
    public static let dockerHub = "docker.io"
    /// Docker Hub's name in docker's configuration file.
    public static let dockerHubLogin = "https://index.docker.io/v1/"

    /// The registry of an image: `registry.example:5000/web:1` has `registry.example:5000`.
    public static func of(image: String) -> String {
        let parts = image.split(byte: "/", maxSplits: 1, omittingEmptySubsequences: false)
        guard parts.count == 2, let first = parts.first, namesRegistry(first) else { return dockerHub }
        return first == "index.docker.io" ? dockerHub : String(first)
    }

    /// Whether the first part of an image's name, before a slash, is a registry and no user of Docker Hub.
    public static func namesRegistry(_ part: Substring) -> Bool {
        part == "localhost"
            || part.utf8.contains { $0 == UInt8(ascii: ".") || $0 == UInt8(ascii: ":") || $0.isUppercaseLetter }
    }

    /// The registry that a login is for: some are named by URLs, such as `https://registry.example/v1/`.
    public static func of(login: String) -> String {
        var name = login[...]
        for scheme in ["https://", "http://"] where name.hasPrefix(scheme) { name = name.dropFirst(scheme.utf8.count) }
        name = name.prefix { $0 != "/" }
        return name.isEmpty || ["index.docker.io", "registry-1.docker.io"].contains(name) ? dockerHub : String(name)
    }

    /// The name under which docker keeps the login of a registry.
    public static func login(for registry: String) -> String { registry == dockerHub ? dockerHubLogin : registry }
}
