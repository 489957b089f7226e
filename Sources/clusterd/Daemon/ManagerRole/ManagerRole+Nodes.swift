import Channels
import Dispatcher
import FoundationEssentials
import HTTP
import Manager
import Model
import Platform
import Raft
import Store

/// Other nodes: who may come, and what makes them members.
extension ManagerRole {
    /// Why a node may not connect although its certificate is good: a certificate outlives its node's removal, so the state has
    /// the last word. Who is no member is not heeded by Raft, and only who is known to be removed is refused: this manager's state
    /// may be too old to know the sender. A removed node's agent is told so by the dispatcher, and ends its tasks.
    nonisolated static func objection(
        to peer: PeerIdentity, for purpose: ChannelPurpose, _ store: Store
    ) -> String? {
        let snapshot = store.snapshot
        switch purpose {
        case .raft:
            if snapshot.get(RemovedNode.self, peer.nodeID) != nil { return removed }
            guard let node = snapshot.get(Node.self, peer.nodeID) else { return nil }
            return node.isManager(incarnation: peer.incarnation) ? nil : demoted
        case .api:
            guard let node = snapshot.get(Node.self, peer.nodeID) else { return removed }
            return node.isManager(incarnation: peer.incarnation) ? nil : demoted
        // What it was is good for learning what it is.
        case .renew, .discovery, .images, .volumes, .dashboard, .backups:
            return snapshot.get(Node.self, peer.nodeID) == nil ? removed : nil
        case .dispatch, .join, .notice, .containers: return nil
        }
    }

    /// The refusal of a removed node. Managers compare it, and all releases send these words.
    nonisolated static let removed = "the node was removed from the cluster"
    private nonisolated static let demoted = "the node is no longer a manager"

    /// Another manager's messages, on Raft's own thread.
    nonisolated static func receive(
        from channel: Channel, for raft: RaftNode, _ discovery: DiscoveryMember?, _ log: Logger
    ) async {
        do {
            try channel.stream.move(to: raft.loop)
            var count = 0
            while let bytes = try await channel.receiveBytes() {
                // One who sends without end must not keep the thread to itself.
                count += 1
                if count.isMultiple(of: 64) { await Task.yield() }
                let message = try Message(decoding: bytes, sentBy: channel.peer)
                discovery?.heard(of: message.from)
                raft.receive(message)
            }
        } catch {
            log.debug("a member's connection ended", ["member": channel.peer.nodeID, "error": "\(error)"])
        }
    }

    /// Admits a node with the role of its token and a new ID. The caller has confirmed that this manager leads.
    ///
    /// - Throws: `HTTPError` 403 for a token that lets nobody in or a version that is too old, 400 for what else is wrong with the request.
    func admit(_ request: JoinRequest) async throws -> (PeerIdentity, JoinAnswer) {
        let snapshot = store.snapshot
        let role = try CertificatePolicy.role(of: request.token, in: snapshot, now: time.wall)
        guard case .ipv4(let address, let port)? = SocketAddress.parse(request.advertiseAddress), port != 0,
            let dataPath = IPv4Address(request.dataPathAddress), (address == .any) == (dataPath == .any),
            address != .any || request.neighbour == nil
        else {
            throw HTTPError(
                .badRequest,
                "the addresses of the node must be IPv4 addresses, not \(request.advertiseAddress) and \(request.dataPathAddress)"
            )
        }
        guard try JSON.encode(request.description).count <= Limits.descriptionBytes else {
            throw HTTPError(.badRequest, "the description of the node is larger than \(Limits.descriptionBytes) bytes")
        }
        if let refusal = snapshot.refusal(ofNewMember: "this host", version: request.description.protocolVersion) {
            throw HTTPError(.forbidden, refusal)
        }
        let sites = SiteAdmission(snapshot, cache: &siteCache)
        let node = PeerIdentity(
            nodeID: sites.newNodeID(), role: PeerIdentity.Role(role), clusterID: identity.clusterID)
        let now = time.wall
        let (authority, trusted) = try rootCache.roots(in: snapshot, now: now)
        // More than one while the root is being changed; the token names the one that issues.
        let roots = try CertificatePolicy.roots(in: snapshot)
        let certificate = try CertificatePolicy.issue(
            Array(request.certificateRequest), to: node, by: authority, in: snapshot, now: now)
        var joiner = Joiner(
            nodeID: node.nodeID, role: role, description: request.description,
            availability: request.availability, address: request.advertiseAddress,
            dataPathAddress: request.dataPathAddress,
            certificate: NodeCertificate(
                node, of: authority.root, trusting: trusted,
                until: min(now + CertificatePolicy.validity(in: snapshot), authority.root.notAfter)))
        if let warning = try sites.place(&joiner, beside: request.neighbour) {
            log.warning("a node of another network joins without tunnels", ["node": node.nodeID, "effect": warning])
        }
        try await manager.admit(joiner)
        return (node, answer(certificate, by: authority, roots: roots))
    }

    /// Uses up a rejoin token, and issues its worker a certificate. The caller has confirmed that this manager leads.
    ///
    /// - Throws: `HTTPError` 403 for a token that is invalid or a node that cannot rejoin, 400 for an invalid certificate request.
    func readmit(_ request: RejoinRequest) async throws -> (PeerIdentity, JoinAnswer) {
        // What can fail comes first, so that it does not cost the token.
        guard (try? CertificateRequest(der: Array(request.certificateRequest))) != nil else {
            throw HTTPError(.badRequest, "invalid certificate request")
        }
        let authority = try rootCache.roots(in: store.snapshot, now: time.wall).authority
        let nodeID = try await manager.redeem(rejoinToken: request.token)
        let snapshot = store.snapshot
        guard let node = CertificatePolicy.identity(of: nodeID, clusterID: identity.clusterID, in: snapshot),
            node.role == .worker
        else { throw HTTPError(.forbidden, "the node was removed or promoted in the meantime") }
        let certificate = try CertificatePolicy.issue(
            Array(request.certificateRequest), to: node, by: authority, in: snapshot, now: time.wall)
        return (node, answer(certificate, by: authority, roots: try CertificatePolicy.roots(in: snapshot)))
    }

    private func answer(_ certificate: [UInt8], by authority: CertificateAuthority, roots: String) -> JoinAnswer {
        JoinAnswer(
            certificate: String(decoding: certificate, as: UTF8.self),
            rootCertificate: String(decoding: authority.root.pem, as: UTF8.self), roots: roots,
            dataPathPort: identity.dataPathPort, managers: members.endpoints(), sites: siteMap())
    }

    /// The current map of the sites; nil while no node needs a tunnel.
    func siteMap() -> SiteMap? { SiteAdmission(store.snapshot, cache: &siteCache).sites }

    /// The next certificate of a node that has proved itself with the one before, and the roots that it is to trust (PEM). What the
    /// node is now is the state's to say. No certificate where the cluster's root has lost its key: until all trust the next root, each
    /// keeps the one that it has.
    func renew(_ nodeID: String, _ request: [UInt8]) throws -> (Certificate?, roots: String) {
        let (snapshot, now) = (store.snapshot, time.wall)
        guard let node = CertificatePolicy.identity(of: nodeID, clusterID: identity.clusterID, in: snapshot) else {
            throw HTTPError(.forbidden, Self.removed)
        }
        let roots = try CertificatePolicy.roots(in: snapshot)
        let authority: CertificateAuthority
        do {
            authority = try rootCache.roots(in: snapshot, now: now).authority
        } catch {
            guard CertificatePolicy.isSpreadingTrust(snapshot) else { throw error }
            return (nil, roots)
        }
        let issued = try CertificatePolicy.issue(request, to: node, by: authority, in: snapshot, now: now)
        return (try Certificate(pem: issued), roots)
    }

    /// The node uses it.
    func note(_ certificate: Certificate, roots: String, of node: PeerIdentity) async throws {
        let record = try NodeCertificate(certificate, trusting: try Certificate.all(pem: [UInt8](roots.utf8)))
        try await manager.note(record, of: node.nodeID)
    }

    /// Ends connections whose certificates are of no root that is trusted any more; their nodes come again with others.
    func close(besides roots: [Certificate]) {
        channels.close { channel in
            channel.certificate.map { certificate in !roots.contains(where: certificate.isIssued) } ?? false
        }
    }

    /// Takes back what a join that failed has left: the node is none of the cluster's, and its certificate is worth nothing.
    func giveBack(_ node: PeerIdentity) async throws {
        try await manager.forget(nodes: [node.nodeID])
        guard node.role == .manager else { return }
        do { try await members.removeMember(place: NodeID(of: node).value) } catch {
            // Its place goes without it as well, a little later (`RolePlan`).
            log.info("a node whose join failed is still in the Raft group", ["node": node.nodeID, "error": "\(error)"])
        }
    }
}

extension NodeCertificate {
    /// - Throws: `CertificateError` where none of those that are trusted has issued the certificate.
    init(_ certificate: Certificate, trusting roots: [Certificate]) throws(CertificateError) {
        guard let issuer = roots.first(where: certificate.isIssued) else {
            throw .untrusted("no known root certificate issued it")
        }
        self.init(certificate.node, of: issuer, trusting: roots, until: certificate.notAfter)
    }

    /// The record of these credentials.
    init(_ credentials: NodeCredentials) {
        self.init(
            credentials.node, of: credentials.issuer, trusting: credentials.roots,
            until: credentials.certificate.notAfter)
    }

    fileprivate init(
        _ node: PeerIdentity?, of issuer: Certificate, trusting roots: [Certificate], until expiry: Timestamp
    ) {
        self.init(
            issuer: Digest.base36(issuer.digest), trusted: roots.map { Digest.base36($0.digest) },
            role: node?.role == .manager ? .manager : .worker,
            incarnation: node?.incarnation == 0 ? nil : node?.incarnation)
        expiresAt = Timestamp(seconds: expiry.seconds)
    }
}
