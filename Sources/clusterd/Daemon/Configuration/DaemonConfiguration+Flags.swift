import Engine
import FoundationEssentials
import Images
import Model
import Platform

extension DaemonConfiguration {
    /// One flag: what it sets, and its line in `--help`.
    struct Flag: Sendable {
        let name: String
        /// The placeholder for its value; nil if it has none.
        let value: String?
        let help: String
        let set: @Sendable (inout DaemonConfiguration, String) throws -> Void
    }

    static let flags = nodeFlags + logFlags + auditFlags + discoveryFlags + engineFlags

    private static let nodeFlags: [Flag] = [
        Flag(
            name: "data-dir", value: "DIR",
            help: "Directory for data that must survive a reboot (default /var/lib/clusterd)"
        ) {
            $0.dataDirectory = try absolute($1, "data-dir")
        },
        Flag(
            name: "run-dir", value: "DIR",
            help: "Directory for sockets and the state of running containers (default /run/clusterd)"
        ) {
            $0.runDirectory = try absolute($1, "run-dir")
        },
        Flag(
            name: "host", value: "ADDRESS",
            help:
                "Address to serve the API on, unix://PATH or tcp://IP:PORT. May be repeated (default unix://RUN-DIR/clusterd.sock)"
        ) {
            $0.hosts.append(try address($1, "host"))
        },
        Flag(
            name: "docker-socket", value: "PATH|off",
            help:
                "Also serve the API on Docker's default socket, unless another engine listens there. The systemd unit sets /run/docker.sock (default off)"
        ) {
            $0.dockerSocket = $1 == "off" ? nil : try absolute($1, "docker-socket")
        },
        Flag(
            name: "tls-ca", value: "FILE",
            help:
                "CA certificate that verifies API clients on TCP (default: the cluster's root CA)"
        ) {
            $0.apiTLS = $0.apiTLS.with(\.authority, try absolute($1, "tls-ca"))
        },
        Flag(
            name: "tls-cert", value: "FILE",
            help: "Certificate of the API on TCP (default on a manager: issued by the cluster)"
        ) {
            $0.apiTLS = $0.apiTLS.with(\.certificate, try absolute($1, "tls-cert"))
        },
        Flag(name: "tls-key", value: "FILE", help: "Private key for --tls-cert") {
            $0.apiTLS = $0.apiTLS.with(\.key, try absolute($1, "tls-key"))
        },
        Flag(
            name: "dangerously-open-api", value: nil,
            help:
                "Serve the API on TCP without TLS and authentication. Anyone who can connect becomes root on every node"
        ) { configuration, _ in configuration.opensAPI = true },
        Flag(
            name: "dashboard", value: nil,
            help: "Serve the dashboard at /dashboard/ on the API's TCP addresses. Users log in with an access token"
        ) { configuration, _ in configuration.servesDashboard = true },
        Flag(name: "name", value: "NAME", help: "Name of this node in the cluster (default: the host name)") {
            $0.name = try nodeName($1)
        },
        Flag(
            name: "generic-resource", value: "KIND=VALUE",
            help:
                "Resource that this node offers besides CPUs and memory: a count, gpu=2, or a named device, gpu=GPU-1. May be repeated"
        ) {
            $0.genericResources.append(try genericResource($1))
        },
        Flag(
            name: "listen-addr", value: "IP:PORT",
            help: "Address to accept connections from other nodes on (default 0.0.0.0:2377)"
        ) {
            $0.listenAddress = try address($1, "listen-addr", defaultPort: 2377)
        },
        Flag(
            name: "advertise-addr", value: "IP[:PORT]",
            help: "Address at which other nodes reach this one (default: the address of the route to them)"
        ) {
            $0.advertiseAddress = try address($1, "advertise-addr", defaultPort: 2377)
        },
        Flag(
            name: "data-path-addr", value: "IP",
            help: "IPv4 address at which this node receives overlay network traffic (default: the advertised address)"
        ) {
            guard let value = IPv4Address($1) else {
                throw ConfigurationError("--data-path-addr must be an IPv4 address, not '\($1)'")
            }
            $0.dataPathAddress = value
        },
        Flag(
            name: "public-addr", value: "IP[,IP...]",
            help:
                "Addresses at which visitors reach this host, as behind NAT (default: the public addresses of its interfaces)"
        ) { configuration, list in
            configuration.publicAddresses = try list.split(byte: ",").map { String($0).trimmed }.map { text in
                guard let address = IPv4Address(text)?.description ?? IPv6Address(text)?.description else {
                    throw ConfigurationError("--public-addr must list IP addresses, not '\(text)'")
                }
                return address
            }
        },
        Flag(
            name: "system-memory", value: "SIZE",
            help:
                "Memory reserved for the system and the daemon, or 0 (default 5 %, from 384M to 2G)"
        ) {
            guard let bytes = $1 == "0" ? 0 : Quantity.bytes($1) else {
                throw ConfigurationError("--system-memory must be a size such as 512M, not '\($1)'")
            }
            $0.systemMemory = bytes
        },
        Flag(
            name: "data-path-port", value: "PORT",
            help: "UDP port for overlay network traffic; must be the same on all nodes (default 4789)"
        ) {
            $0.dataPathPort = try port($1, "data-path-port")
        },
        Flag(
            name: "wireguard-port", value: "PORT",
            help: "UDP port for the traffic of encrypted overlay networks (default 4788)"
        ) {
            $0.wireGuardPort = try port($1, "wireguard-port")
        },
        Flag(
            name: "site-port", value: "PORT",
            help: "UDP port for the tunnels to nodes of other sites, or 0 to join without tunnels (default 4787)"
        ) {
            $0.sitePort = try port($1, "site-port", from: 0)
        },
        Flag(
            name: "gateway-pool", value: "CIDR",
            help:
                "Range from which the bridge that connects containers to this host takes a subnet (default 172.17.0.0 to 172.31.255.255)"
        ) {
            guard let value = IPv4Prefix($1), value.address == value.first, (8...24).contains(value.length) else {
                throw ConfigurationError(
                    "--gateway-pool must be an IPv4 network with a prefix length of 8 to 24, such as 192.168.64.0/18, not '\($1)'"
                )
            }
            $0.gatewayPool = value
        },
    ]

    private static let engineFlags: [Flag] = [
        Flag(
            name: "lease-reads", value: "on|off",
            help:
                "Let the leader serve reads without contacting the other managers while its lease is valid. A manager on a VM that is paused can then return stale data (default off)"
        ) {
            $0.readsByLease = try isOn($1, "lease-reads")
        },
        Flag(
            name: "metrics-addr", value: "IP:PORT",
            help: "Address to serve Prometheus metrics on, without authentication (default: none)"
        ) {
            $0.metricsAddress = try address($1, "metrics-addr")
        },
        Flag(
            name: "share-images", value: "on|off",
            help:
                "Get images that services need from other nodes or from their registry, and share this node's images with other nodes. Use the same on all nodes (default on)"
        ) {
            $0.sharesImages = try isOn($1, "share-images")
        },
        Flag(
            name: "shared-path", value: "DIR",
            help:
                "Directory whose content is the same on all nodes. Bind mounts below it do not tie a task to this node, and are not backed up. May be repeated"
        ) {
            $0.sharedPaths.append(FolderPath.normalized(try absolute($1, "shared-path")))
        },
        Flag(
            name: "registry-addr", value: "IP:PORT|off",
            help:
                "Address to serve the cluster's image registry on, such as 0.0.0.0:5000, for docker push and pull. On managers only (default off)"
        ) {
            $0.registryAddress = $1 == "off" ? nil : try address($1, "registry-addr", defaultPort: 5000)
        },
        Flag(
            name: "runtime", value: "NAME|PATH",
            help:
                "OCI runtime that runs containers, such as runc, crun or runsc (default crun where it is installed and works, otherwise runc)"
        ) {
            $0.runtime = $1
        },
        Flag(
            name: "default-ulimit", value: "NAME=SOFT[:HARD]",
            help:
                "Resource limit for new containers and tasks that do not set it, such as nofile=65536. May be repeated (default nofile=524288 for tasks, nofile=1024:524288 for other containers)"
        ) { configuration, value in
            do {
                let limit = try ResourceLimit(parsingDefault: value)
                configuration.defaultLimits = configuration.defaultLimits.filter { $0.name != limit.name } + [limit]
            } catch { throw ConfigurationError("--default-ulimit \(value): \(error)") }
        },
        Flag(
            name: "userns", value: "auto|host",
            help: "auto runs new containers in user namespaces, unless an administrator opts out (default host)"
        ) {
            guard ["auto", "host"].contains($1) else {
                throw ConfigurationError("userns must be auto or host, not '\($1)'")
            }
            $0.requiresUserNamespace = $1 == "auto"
        },
        Flag(
            name: "publish-ipv6", value: "on|off",
            help: "Serve published ports on the host's IPv6 addresses too (default on)"
        ) {
            $0.publishesOnIPv6 = try isOn($1, "publish-ipv6")
        },
        Flag(
            name: "cdi-spec-dir", value: "DIR|off",
            help:
                "Directory with CDI files, which describe GPUs and other devices for containers. May be repeated (default /etc/cdi and /var/run/cdi)"
        ) { configuration, value in
            let former = configuration.deviceDirectories ?? []
            configuration.deviceDirectories = try value == "off" ? [] : former + [absolute(value, "cdi-spec-dir")]
        },
        Flag(
            name: "registry-mirror", value: "[REGISTRY=]URL",
            help:
                "Mirror to pull images from before Docker Hub, or before another registry that is named, such as ghcr.io=https://mirror.example. May be repeated"
        ) { configuration, value in
            try registry("registry-mirror") { try configuration.registries.addMirror(value) }
        },
        Flag(
            name: "insecure-registry", value: "HOST[:PORT]|CIDR",
            help:
                "Registry that may use plain HTTP or a certificate that cannot be verified. May be repeated (default: only registries on this host)"
        ) { configuration, value in
            try registry("insecure-registry") { try configuration.registries.addInsecure(value) }
        },
        Flag(
            name: "registry-certs", value: "DIR",
            help:
                "Directory with a subdirectory HOST[:PORT] for each registry that has a CA of its own (*.crt) or asks for a client certificate (*.cert, *.key) (default /etc/docker/certs.d)"
        ) {
            $0.registries.certificates = try absolute($1, "registry-certs")
        },
        Flag(
            name: "http-proxy", value: "URL",
            help: "Proxy for registries and git hosts that use plain HTTP (default: $http_proxy)"
        ) { $0.registries.httpProxy = PrivateURL($1) },
        Flag(
            name: "https-proxy", value: "URL",
            help: "Proxy for registries, git hosts and ACME directories (default: $https_proxy)"
        ) { $0.registries.httpsProxy = PrivateURL($1) },
        Flag(
            name: "no-proxy", value: "LIST",
            help:
                "Hosts, domains and networks to reach without a proxy, separated by commas (default: $no_proxy)"
        ) { $0.registries.withoutProxy = $1 },
        Flag(
            name: "snapshot-entries", value: "N",
            help: "Number of changes after which a manager saves a snapshot of the cluster state (default 50000)"
        ) {
            guard let value = UInt64($1), (1...1_000_000_000).contains(value) else {
                throw ConfigurationError("--snapshot-entries must be a whole number from 1 to 1000000000, not '\($1)'")
            }
            $0.snapshotEntries = value
        },
        Flag(
            name: "force-new-cluster", value: nil,
            help:
                "Start a new cluster from the state of this manager, when a majority of the managers is lost for good. Use it for one start only"
        ) { configuration, _ in configuration.forcesNewCluster = true },
        Flag(name: "config", value: "FILE", help: "Configuration file. Flags on the command line override it") {
            try $0.read(file: $1)
        },
        Flag(
            name: "log-level", value: "LEVEL",
            help: "Lowest level of messages to log: debug, info, warning or error (default info)"
        ) {
            guard let level = Logger.Level(name: $1) else {
                throw ConfigurationError("--log-level must be debug, info, warning or error, not '\($1)'")
            }
            $0.logLevel = level
        },
        Flag(name: "log-format", value: "FORMAT", help: "Format of log messages: text or json (default text)") {
            switch $1 {
            case "text": $0.logFormat = .text
            case "json": $0.logFormat = .json
            default: throw ConfigurationError("--log-format must be text or json, not '\($1)'")
            }
        },
    ]

    /// Reads flags (`--name value` or `--name=value`), those of `--config FILE` first whatever their place.
    public init(arguments: [String]) throws {
        self.init()
        registries = RegistrySettings(environment: ProcessInfo.processInfo.environment)
        let given = try Self.split(arguments)
        for (flag, value) in given where flag.name == "config" { try flag.set(&self, value) }
        if given.contains(where: { $0.0.name == "host" }) { hosts = [] }
        if given.contains(where: { $0.0.name == "discovery-addr" }) { givenDiscoveryAddresses = nil }
        if given.contains(where: { $0.0.name == "cdi-spec-dir" }) { deviceDirectories = nil }
        for (flag, value) in given where flag.name != "config" { try flag.set(&self, value) }
        try checkSocketPaths()
        try checkTLS()
        _ = try auditLogServer()
        guard registryAddress == nil || sharesImages else {
            throw ConfigurationError("--registry-addr cannot be combined with --share-images off")
        }
    }

    private static func split(_ arguments: [String]) throws -> [(Flag, String)] {
        var given: [(Flag, String)] = []
        var rest = arguments[...]
        while let argument = rest.popFirst() {
            guard argument.hasPrefix("--") else {
                throw ConfigurationError("unexpected argument '\(argument)'. Run 'clusterd --help' to list the flags")
            }
            let parts = argument.dropFirst(2).split(byte: "=", maxSplits: 1, omittingEmptySubsequences: false)
            let name = parts.first.map(String.init) ?? ""
            guard let flag = flags.first(where: { $0.name == name }) else {
                throw ConfigurationError("unknown flag --\(name). Run 'clusterd --help' to list the flags")
            }
            guard let placeholder = flag.value else {
                guard parts.count == 1 else { throw ConfigurationError("--\(name) takes no value") }
                given.append((flag, ""))
                continue
            }
            guard let value = parts.count == 2 ? String(parts[1]) : rest.popFirst() else {
                throw ConfigurationError("--\(name) needs a value: --\(name) \(placeholder)")
            }
            given.append((flag, value))
        }
        return given
    }

    /// A unix socket's path must fit `sockaddr_un` (108 bytes with its end).
    private func checkSocketPaths() throws {
        for case .unix(let path) in hosts + [controlSocket] where path.utf8.count > SocketAddress.unixPathLimit {
            throw ConfigurationError(
                "the socket path \(path) is longer than \(SocketAddress.unixPathLimit) bytes. Choose a shorter --run-dir or --host"
            )
        }
    }

    private func checkTLS() throws {
        guard let files = apiTLS else { return }
        if opensAPI {
            throw ConfigurationError(
                "--dangerously-open-api cannot be combined with --tls-ca, --tls-cert and --tls-key")
        }
        guard !files.authority.isEmpty, !files.certificate.isEmpty, !files.key.isEmpty else {
            throw ConfigurationError("--tls-ca, --tls-cert and --tls-key must be used together")
        }
    }
}

extension APITLSFiles? {
    fileprivate func with(_ path: WritableKeyPath<APITLSFiles, String>, _ file: String) -> APITLSFiles {
        var files = self ?? APITLSFiles(authority: "", certificate: "", key: "")
        files[keyPath: path] = file
        return files
    }
}

/// Names the flag in what the registries' settings refuse.
private func registry(_ flag: String, _ change: () throws -> Void) throws {
    do { try change() } catch { throw ConfigurationError("--\(flag): \(error)") }
}

/// A path of its own, or below the folder that the daemon is started in.
func absolute(_ text: String, _ flag: String) throws -> String {
    guard !text.isEmpty else { throw ConfigurationError("--\(flag) needs a path, not an empty value") }
    return text.hasPrefix("/") ? text : FileManager.default.currentDirectoryPath + "/" + text
}

/// A name that lists and logs can show on one line.
private func nodeName(_ text: String) throws -> String {
    guard !text.isEmpty, text.utf8.count <= 255, text == Terminal.harmless(text) else {
        throw ConfigurationError(
            "--name must have 1 to 255 bytes and no line breaks or control characters, not '\(Terminal.harmless(text).prefix(80))'"
        )
    }
    return text
}

/// A number of a kind, or one of it by its name.
private func genericResource(_ text: String) throws -> GenericResource {
    let (kind, value) = text.cut(byte: "=")
    guard !kind.isEmpty, let value, !value.isEmpty, text.utf8.count <= 255, text == Terminal.harmless(text) else {
        throw ConfigurationError(
            "--generic-resource must be KIND=NUMBER or KIND=NAME, such as gpu=2, not '\(Terminal.harmless(text).prefix(80))'"
        )
    }
    guard let count = Int64(value) else { return GenericResource(String(kind), name: String(value)) }
    guard count > 0 else { throw ConfigurationError("--generic-resource \(kind) must be at least 1, not \(count)") }
    return GenericResource(String(kind), count: count)
}

/// - Parameter defaultPort: of an address that must have a port, so that it is no socket file.
func address(_ text: String, _ flag: String, defaultPort: UInt16? = nil) throws -> SocketAddress {
    if let address = SocketAddress.parse(text), defaultPort == nil || address.port != nil { return address }
    if let defaultPort, let ip = IPv4Address(text) { return .ipv4(ip, defaultPort) }
    if let defaultPort, let ip = IPv6Address(text) { return .ipv6(ip, defaultPort) }
    let example = defaultPort.map { "192.0.2.1:\($0)" } ?? "192.0.2.1:2377 or unix:///run/clusterd.sock"
    throw ConfigurationError("--\(flag) must be an address such as \(example), not '\(text)'")
}

private func port(_ text: String, _ flag: String, from lowest: UInt16 = 1) throws -> UInt16 {
    if let value = UInt16(text), value >= lowest { return value }
    throw ConfigurationError("--\(flag) must be a port from \(lowest) to 65535, not '\(text)'")
}
