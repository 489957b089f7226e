public import Model
public import Platform

/// What a node keeps on disk about its tunnels. With it, the tunnels work after a reboot before any manager is reached.
public struct SiteRecord: Codable, Sendable, Equatable {
    static let currentFormat = 1

    var format = SiteRecord.currentFormat
    var privateKey: String
    var publicKey: String
    /// The node that it belongs to.
    public var nodeID: String
    /// See `SiteEnd`.
    public var network: String?
    public var localAddress: IPv4Address?
    /// The last map of the managers.
    public var map = SiteMap()
    /// See `SiteLinks`.
    public var endpoints: [String: String] = [:]
    var switched: [String] = []

    /// A record with a new key. It blocks.
    ///
    /// - Throws: `OverlayError` that says what to install on a node that cannot have tunnels.
    public init(nodeID: String, runDirectory: String) throws {
        try WireGuard.checkPrograms(isInKernel: Self.isInKernel(runDirectory))
        self.nodeID = nodeID
        privateKey = try WireGuard.newKey()
        publicKey = try WireGuard.publicKey(of: privateKey)
    }

    static func isInKernel(_ runDirectory: String) -> Bool {
        WireGuard.isInKernel(trying: "\(runDirectory)/wireguard-trial")
    }

    /// Reads the record of a node; nil if there is none, or if it is damaged.
    ///
    /// - Throws: `OverlayError` for the file of a later version.
    public static func read(_ path: String, of nodeID: String) throws -> SiteRecord? {
        guard Files.exists(path) else { return nil }
        let bytes = try Files.read(path)
        if let format = try? JSON.decode(Header.self, from: bytes).format, format > currentFormat {
            throw OverlayError(
                .encryptionUnavailable, "\(path) was written by a later version. Install that version again")
        }
        guard let record = try? JSON.decode(SiteRecord.self, from: bytes),
            [record.privateKey, record.publicKey].allSatisfy(WireGuardSettings.isKey)
        else {
            Logger("sites").warning(
                "the key for the tunnels is damaged and is replaced",
                ["file": path, "next": "clusterctl reconnect HOST, if the managers are in another site"])
            return nil
        }
        return record.nodeID == nodeID ? record : nil
    }

    private struct Header: Decodable { let format: Int }

    /// Writes it durably. It blocks.
    public func write(to path: String) throws { try Files.replace(path, with: try JSON.encode(self), mode: 0o600) }

    /// The node's end of the tunnels, with what its host has now. It blocks.
    ///
    /// - Parameter publicAddresses: those of the daemon's settings; empty for those of the host's interfaces.
    public func end(port: UInt16, publicAddresses: [String]) throws -> SiteEnd {
        let hosts = publicAddresses.isEmpty ? try Underlay.publicAddresses() : publicAddresses
        var end = SiteEnd(
            tunnel: TunnelEnd(publicKey: publicKey, port: port), network: network,
            hosts: hosts.prefix(SiteEnd.endpointLimit).compactMap { AddressRange($0) }, mtu: try Underlay.uplinkMTU())
        end.localAddress = localAddress
        return end
    }
}
