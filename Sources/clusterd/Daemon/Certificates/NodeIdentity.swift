import Channels
import FoundationEssentials
public import Model
public import Platform
import Raft

/// The identity of this node in its cluster, kept in `DATA-DIR/identity.json` from joining to leaving.
public struct NodeIdentity: Codable, Sendable, Equatable {
    /// The newest format of the file; a larger one is refused.
    public static let currentFormat = 4
    /// Without data keys; 2 knew no `incarnation` either.
    static let formerFormats = 2...3

    public var format = NodeIdentity.currentFormat
    public var nodeID: String
    public var clusterID: String
    public var role: NodeRole
    /// How often it was made a manager since it joined, as its certificate says; nil for never.
    public var incarnation: UInt32?
    /// The node's private key, its certificate and the cluster's roots, PEM one after the other.
    public var credentials: String
    /// `IP:PORT` where others reach this node's cluster port.
    public var advertiseAddress: String
    public var dataPathAddress: String
    public var dataPathPort: UInt16
    /// On which interface of this host each of its addresses was seen last; nil if that was never noted.
    var interfaces: [String: String]?
    /// See `NodePlace.absentInterfaces`; nil if there are none.
    var absentInterfaces: [String: String]?
    /// The daemon's address flags when they were last noted; nil if they never were.
    var addressFlags: String?
    /// The `--listen-addr` of `init` or `join`; nil for that of the daemon.
    var listenAddress: String?
    /// The managers last heard of, this node among them if it is one.
    public var managers: [ManagerEndpoint]
    /// Encryption keys for log, snapshots and state of a manager.
    public var dataKeys: [DataKey]

    /// A node that has sealed nothing yet, unless its keys are given.
    public init(
        nodeID: String, clusterID: String, role: NodeRole, credentials: String,
        advertiseAddress: String, dataPathAddress: String, dataPathPort: UInt16, managers: [ManagerEndpoint],
        dataKeys: [DataKey] = [.first()]
    ) {
        self.nodeID = nodeID
        self.clusterID = clusterID
        self.role = role
        self.credentials = credentials
        self.advertiseAddress = advertiseAddress
        self.dataPathAddress = dataPathAddress
        self.dataPathPort = dataPathPort
        self.managers = managers
        self.dataKeys = dataKeys
    }
}

extension NodeIdentity {
    /// Its place in the Raft group, if it is a manager.
    var place: NodeID { NodeID(of: nodeID, incarnation: incarnation ?? 0) }

    /// Takes up what its next certificate says that it is.
    mutating func take(_ next: NodeCredentials) {
        // What it sealed as a manager is removed; what a disk keeps of it is not to be opened by these any more.
        if role == .manager, next.node.role == .worker { dataKeys = [.first()] }
        credentials = String(decoding: next.pem, as: UTF8.self)
        role = next.node.role == .manager ? .manager : .worker
        incarnation = next.node.incarnation == 0 ? nil : next.node.incarnation
    }

    /// The first manager of a cluster that this authority vouches for; the cluster is new, or comes back with its id.
    init(
        founding given: NodeAddresses, clusterID: String, by authority: CertificateAuthority,
        validity: Duration = CertificateAuthority.nodeValidity, trusting roots: [Certificate]? = nil
    ) throws {
        let (nodeID, key) = (Identifier.random(), PrivateKey.generate())
        let certificate = try authority.issue(
            CertificateRequest(signedBy: key),
            to: PeerIdentity(nodeID: nodeID, role: .manager, clusterID: clusterID), validity: validity)
        var addresses = given
        if case .ipv4(.any, let port) = addresses.advertise {
            addresses.dataPath = SiteAddress(of: nodeID).node
            addresses.advertise = .ipv4(addresses.dataPath, port)
        }
        self.init(
            try NodeCredentials(key: key, certificate: certificate, roots: roots ?? [authority.root]),
            advertiseAddress: "\(addresses.advertise)", dataPathAddress: "\(addresses.dataPath)",
            dataPathPort: addresses.dataPathPort,
            managers: [ManagerEndpoint(nodeID: nodeID, address: "\(addresses.advertise)")])
    }

    /// Creates the identity from the node's certificate.
    init(
        _ credentials: NodeCredentials, advertiseAddress: String, dataPathAddress: String, dataPathPort: UInt16,
        managers: [ManagerEndpoint]
    ) {
        self.init(
            nodeID: credentials.node.nodeID, clusterID: credentials.node.clusterID,
            role: credentials.node.role == .manager ? .manager : .worker,
            credentials: String(decoding: credentials.pem, as: UTF8.self), advertiseAddress: advertiseAddress,
            dataPathAddress: dataPathAddress, dataPathPort: dataPathPort, managers: managers)
        incarnation = credentials.node.incarnation == 0 ? nil : credentials.node.incarnation
    }

    /// Where the node is.
    ///
    /// - Throws: `ConfigurationError` for an address that is none.
    func location() throws -> NodePlace {
        guard let advertise = SocketAddress.parse(advertiseAddress), let dataPath = IPv4Address(dataPathAddress) else {
            throw ConfigurationError(
                "identity.json has an invalid address: \(advertiseAddress) or \(dataPathAddress). Restore the file from a backup"
            )
        }
        return NodePlace(
            advertise: advertise, dataPath: dataPath, interfaces: interfaces ?? [:],
            absentInterfaces: absentInterfaces ?? [:], flags: addressFlags)
    }

    mutating func move(to place: NodePlace) {
        advertiseAddress = "\(place.advertise)"
        dataPathAddress = "\(place.dataPath)"
        interfaces = place.interfaces.isEmpty ? nil : place.interfaces
        absentInterfaces = place.absentInterfaces.isEmpty ? nil : place.absentInterfaces
        addressFlags = place.flags
        for index in managers.indices where managers[index].nodeID == nodeID {
            managers[index].address = advertiseAddress
        }
    }

    /// The data keys in use.
    ///
    /// - Throws: `ConfigurationError` where there are none.
    func openDataKeys() throws -> DataKeys {
        guard let keys = DataKeys(dataKeys) else {
            throw ConfigurationError("the data keys in identity.json are corrupt. Restore the file from a backup")
        }
        return keys
    }

    /// The credentials in use.
    ///
    /// - Throws: `ConfigurationError` where they are not those of this node.
    func openCredentials() throws -> CurrentCredentials {
        do {
            let credentials = try NodeCredentials(pem: [UInt8](credentials.utf8))
            let node = PeerIdentity(
                nodeID: nodeID, role: PeerIdentity.Role(role), clusterID: clusterID, incarnation: incarnation ?? 0)
            guard credentials.node == node else {
                throw CertificateError.untrusted("it is that of \(credentials.node), and this is \(node)")
            }
            return CurrentCredentials(credentials)
        } catch {
            throw ConfigurationError(
                "the credentials in identity.json are corrupt (\(error)). "
                    + "Restore the file from a backup, or remove it and join again")
        }
    }
}
