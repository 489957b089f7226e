import Curl
import Glibc
public import Platform

/// The administrator's settings for registries.
public struct RegistrySettings: Sendable {
    /// Stands for another registry, and is asked before it.
    struct Mirror: Sendable, Equatable {
        var domain: String
        var address: WebAddress
    }

    private(set) var mirrors: [Mirror] = []
    /// Registries, as `host` or `host:port`, that may speak plain HTTP or have a certificate that nobody checks.
    private(set) var insecureNames: Set<String> = []
    private(set) var insecureNetworks: [IPv4Prefix] = []
    /// The proxy for plain HTTP; empty for none.
    public var httpProxy: PrivateURL = ""
    /// The proxy for HTTPS; empty for none.
    public var httpsProxy: PrivateURL = ""
    /// Hosts, domains and networks that are reached without a proxy, with commas between them.
    public var withoutProxy = ""
    /// Holds a folder for each registry with a CA of its own, named `host` or `host:port`: `*.crt` are CAs, `*.cert` and
    /// `*.key` prove this node.
    public var certificates = "/etc/docker/certs.d"
    /// The addresses of a host name; none if it cannot be resolved.
    var lookUp: @Sendable (String) async -> [IPv4Address] = { host in
        let found = (try? await HostLookup.addresses(of: host, port: 443)) ?? []
        return found.compactMap { if case .ipv4(let address, _) = $0 { address } else { nil } }
    }

    public init() {}

    /// The proxies that an environment names, as most programs read them.
    public init(environment: [String: String]) {
        func value(_ name: String) -> String { environment[name] ?? environment[name.uppercased()] ?? "" }
        httpProxy = PrivateURL(value("http_proxy"))
        httpsProxy = PrivateURL(value("https_proxy"))
        withoutProxy = value("no_proxy")
    }

    /// The proxies as the environment of another program.
    public var proxyVariables: [String: String] {
        ["http_proxy": httpProxy.withCredentials, "https_proxy": httpsProxy.withCredentials, "no_proxy": withoutProxy]
    }

    /// Adds a mirror: `https://mirror.example` for Docker Hub, `ghcr.io=https://mirror.example` for another registry.
    /// Requests go to `/v2/` below the URL's path.
    public mutating func addMirror(_ text: String) throws(ImageError) {
        let parts = text.split(byte: "=", maxSplits: 1).map(String.init)
        let domain = parts.count == 2 ? parts[0] : "docker.io"
        guard let given = parts.last.flatMap({ WebAddress($0) }), !text.contains(byte: "?"),
            let address = Self.base(of: given), let reference = try? ImageReference("\(domain)/x"),
            reference.domain == domain
        else {
            throw ImageError(
                .invalid,
                "a mirror must be a URL without a query, such as https://mirror.example, not '\(PrivateURL(text))'")
        }
        mirrors.append(Mirror(domain: domain, address: address))
    }

    /// A mirror's URL with a slash at its end, and without a final `/v2`, which requests add.
    private static func base(of mirror: WebAddress) -> WebAddress? {
        var path = mirror.target.split(byte: "/")
        if path.last == "v2" { path.removeLast() }
        return mirror.resolving("/" + path.map { "\($0)/" }.joined())
    }

    /// Adds a registry, `host`, `host:port` or a network such as 10.0.0.0/8.
    public mutating func addInsecure(_ text: String) throws(ImageError) {
        if let network = IPv4Prefix(text) {
            insecureNetworks.append(network)
        } else if let address = WebAddress("http://\(text)"), address.target == "/", !text.hasSuffix("/") {
            insecureNames.insert(text.lowercased())
        } else {
            throw ImageError(
                .invalid, "an insecure registry must be HOST, HOST:PORT or a network such as 10.0.0.0/8, not '\(text)'")
        }
    }

    /// Whether a server may speak plain HTTP, or have a certificate that nobody checks. This machine itself may.
    ///
    /// As in Docker, a name is in an insecure network if one of its addresses is.
    func isInsecure(_ address: WebAddress) async -> Bool {
        if address.isLoopback || insecureNames.contains(address.host) { return true }
        if insecureNames.contains("\(address.host):\(address.port)") { return true }
        guard !insecureNetworks.isEmpty else { return false }
        return await lookUp(address.host).contains { ip in insecureNetworks.contains { $0.contains(ip) } }
    }

    /// How connections to a server are made.
    func transferSettings(for address: WebAddress) async throws -> TransferSettings {
        let verifies = await !isInsecure(address)
        return try await runOnThread(named: "registry") { try readTransferSettings(for: address, verifies: verifies) }
    }

    /// Reads the server's certificate files. Blocks.
    private func readTransferSettings(for address: WebAddress, verifies: Bool) throws -> TransferSettings {
        var settings = TransferSettings()
        if !address.isLoopback {
            settings.proxy = address.scheme == "https" ? httpsProxy : httpProxy
            settings.withoutProxy = withoutProxy
        }
        guard address.scheme == "https" else { return settings }
        settings.verifies = verifies
        let folder = "\(certificates)/\(address.authority)"
        guard Files.isDirectory(folder) else { return settings }
        for name in try Files.list(folder).sorted() {
            let path = "\(folder)/\(name)"
            if name.hasSuffix(".crt") {
                settings.authorities += try Files.read(path, limit: 1 << 20) + [10]
                settings.verifies = true
            } else if name.hasSuffix(".cert") {
                let key = String(path.dropLast(5)) + ".key"
                guard Files.exists(key) else {
                    throw ImageError(.invalid, "\(path) has no key beside it. Add \(key)")
                }
                (settings.clientCertificate, settings.clientKey) = (path, key)
            }
        }
        return settings
    }
}
