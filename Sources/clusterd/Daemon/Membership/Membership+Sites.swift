import Agent
import Engine
import HTTP
import Model
import Overlay
import Platform

/// The tunnels to other sites. They come first, because the managers may be behind them.
extension Membership {
    /// The time that a joining node waits for its first tunnel. Several endpoints may have to be tried.
    private static let firstTunnel: Duration = .seconds(25)

    /// Sets up the tunnels that the node had, and watches them from now on. A second call does nothing.
    func openSites() async throws {
        guard siteUpkeep == nil else { return }
        try await sites.open { [whereabouts = environment.whereabouts] in whereabouts.paths = $0 }
        // Lives as long as the membership, which no scope encloses.
        siteUpkeep = Task { [sites] in await sites.run() }
    }

    /// The same on a node that becomes a member.
    ///
    /// - Throws: `HTTPError` if it needs tunnels and gets none.
    func openFirstSites() async throws {
        try await openSites()
        guard IPv4Address(identity.dataPathAddress).map(SiteAddress.contains) == true else { return }
        guard await sites.end != nil else {
            throw HTTPError(
                .badRequest, "a host without IPv4 needs tunnels. Install wireguard-tools, and leave site-port set")
        }
        let isDecided = try await time.poll(every: Limits.reconnectionLook, within: Self.firstTunnel) {
            if await sites.problem != nil { return true }
            return await !sites.isCutOff
        }
        if let problem = await sites.problem { throw HTTPError(.internalServerError, problem) }
        guard isDecided else {
            throw HTTPError(
                .gatewayTimeout,
                "no manager responds through WireGuard. \(SiteTunnels.advice(port: environment.configuration.sitePort))"
            )
        }
    }
}

extension MembershipEnvironment {
    /// The settings of a member's part of the networks.
    func networks(of identity: NodeIdentity) throws -> NodeNetworkConfiguration {
        let engine = agent.engine.configuration
        var networks = NodeNetworkConfiguration(
            nodeID: identity.nodeID, runDirectory: configuration.runDirectory,
            dataPathAddress: try identity.location().dataPath, dataPathPort: identity.dataPathPort,
            wireGuardPort: configuration.wireGuardPort, wireGuardCgroup: "\(engine.cgroupParent)/wireguard",
            gatewayPool: configuration.gatewaySubnets, nameServers: HostNetwork.nameServers, relayLaunch: engine.relay)
        networks.publicAddresses = configuration.publicAddresses
        networks.probesPaths = true
        networks.paths = { [whereabouts] in whereabouts.paths }
        return networks
    }

    func siteTunnels(of identity: NodeIdentity) throws -> SiteTunnels {
        try SiteTunnels(
            .init(
                path: configuration.siteRecordPath, port: configuration.sitePort,
                listenAddress: configuration.listenAddress), networks(of: identity))
    }
}

extension DaemonConfiguration {
    /// The file of the `SiteRecord`.
    var siteRecordPath: String { "\(dataDirectory)/sites.json" }
}
