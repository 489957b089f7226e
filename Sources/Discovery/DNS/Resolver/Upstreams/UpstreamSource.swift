/// Where the upstream servers are known from: a list, or a file in the form of resolv.conf(5) that may change.
struct UpstreamSource: Sendable {
    private var file: FollowedFile?
    private var servers: UpstreamServers

    init(fixed servers: UpstreamServers) { self.servers = servers }

    init(file path: String) {
        file = FollowedFile(path: path)
        servers = UpstreamServers([])
    }

    /// The servers as of now; the last ones known while the file cannot be read.
    mutating func current() -> UpstreamServers {
        if case .text(let text)? = file?.news() { servers = UpstreamServers(resolvConf: text) }
        return servers
    }
}
