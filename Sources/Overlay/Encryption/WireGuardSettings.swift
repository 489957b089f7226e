import Model
import Platform

/// The settings of a node's WireGuard interface. Pure.
struct WireGuardSettings: Sendable, Equatable {
    /// Both ends begin to speak when they hear of each other. Whoever hears last finds the other one prepared, where a first packet
    /// alone might be lost and be sent again after 5 s.
    private static let keepaliveSeconds = 25

    /// This node's announced address, and its address inside the tunnels as well.
    var address: IPv4Address
    var port: UInt16
    var mtu: UInt32
    /// Sorted by address. No address and no key is there twice.
    var peers: [EncryptedPeer]
    /// Where the encrypted packets go.
    var paths = SitePaths()

    /// - Parameters:
    ///   - peers: as the managers say it, by what other nodes say of themselves. Those that WireGuard would refuse are left out, or none
    ///     would be reached.
    ///   - nodeID: this node's.
    init(address: IPv4Address, port: UInt16, mtu: UInt32, peers: [EncryptedPeer], without nodeID: String) {
        self.address = address
        self.port = port
        self.mtu = mtu
        var addresses: Set<IPv4Address> = [address]
        var keys: Set<String> = []
        self.peers = []
        let others = peers.filter { $0.nodeID != nodeID }.sorted { ($0.nodeID, $0.address) < ($1.nodeID, $1.address) }
        for peer in others {
            guard peer.end.port > 0, Self.isKey(peer.end.publicKey), !addresses.contains(peer.address),
                !keys.contains(peer.end.publicKey)
            else { continue }
            addresses.insert(peer.address)
            keys.insert(peer.end.publicKey)
            self.peers.append(peer)
        }
        self.peers.sort { $0.address < $1.address }
    }

    /// What `wg syncconf` reads.
    func text(privateKey: String) -> String {
        var lines = ["[Interface]", "PrivateKey = \(privateKey)", "ListenPort = \(port)"]
        for peer in peers {
            lines += [
                "[Peer]", "PublicKey = \(peer.end.publicKey)",
                "Endpoint = \(paths.address(for: peer.address)):\(peer.end.port)",
                "AllowedIPs = \(peer.address)/32", "PersistentKeepalive = \(Self.keepaliveSeconds)",
            ]
        }
        return lines.joined(separator: "\n") + "\n"
    }

    /// Whether WireGuard takes it: 32 bytes in Base64, without bits to spare.
    static func isKey(_ text: String) -> Bool {
        let bytes = Array(text.utf8)
        guard bytes.count == 44, bytes[43] == UInt8(ascii: "=") else { return false }
        return bytes[..<42].allSatisfy(isDigit) && "AEIMQUYcgkosw048".utf8.contains(bytes[42])
    }

    private static func isDigit(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "A")...UInt8(ascii: "Z"), UInt8(ascii: "a")...UInt8(ascii: "z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "+"), UInt8(ascii: "/"):
            true
        default: false
        }
    }
}
