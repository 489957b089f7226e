import Agent
import Channels
import HTTP
import Manager
import Model
import Overlay
import Platform
import Registry
import Stacks
import Store
import Synchronization

/// This node's part in a cluster, from founding, joining or resuming it to leaving: the agent and its session with the
/// managers and, on a manager, the replicated state, what leads it, and the cluster port.
actor Membership {
    private(set) var identity: NodeIdentity
    private(set) var manager: ManagerRole? {
        didSet {
            seat.take(manager)
            // The callback cannot wait.
            manager?.raftLinks.onRemoval { [weak self] member, address in
                Task { await self?.checkRemoval(by: member, at: address) }
            }
            environment.git?.stackChanges.wake()
        }
    }
    let environment: MembershipEnvironment
    let credentials: CurrentCredentials
    let sites: SiteTunnels
    var siteUpkeep: Task<Void, Never>?
    private(set) var agent: AgentRole?
    /// The address of the machine that is running as this node; nil unless this one is a copy.
    var original: String?
    /// Tells the leader of a machine that the cluster does not take for this node.
    var exclusionNotices: Task<Void, Never>?
    /// Where others ask a worker who the managers are.
    private var workerPort: WorkerPort?
    var follower: AddressFollower
    private var addresses: Task<Void, Never>?
    /// Wakes the search for this node's site.
    let siteSignal = Signal()
    var lastAddresses: [IPv4Address] = []
    private var renewal: Task<Void, Never>?
    /// Makes of this node what its certificate has come to say.
    private var roles: Task<Void, Never>?
    private let roleSignal = Signal()
    private let seat = ManagerSeat()
    /// This part ends: the identity, which may be removed now, is not written again.
    private(set) var isOver = false
    let log = Logger("membership")
    var time: any TimeSource { environment.time }
    private var catalogFile: CatalogFile {
        CatalogFile(dataDirectory: environment.configuration.dataDirectory, nodeID: identity.nodeID)
    }
    var links: ClusterLinks {
        ClusterLinks(credentials, loop: environment.loops.cluster, own: environment.ownPort(credentials))
    }

    /// - Parameter isNew: whether the node becomes a member now, at the addresses that were chosen for it.
    init(_ given: NodeIdentity, _ environment: MembershipEnvironment, isNew: Bool = false) throws {
        var identity = given
        self.environment = environment
        credentials = try identity.openCredentials()
        follower = AddressFollower(
            advertise: environment.configuration.advertiseAddress, dataPath: environment.configuration.dataPathAddress)
        if isNew {
            (identity.addressFlags, identity.listenAddress) = (
                follower.flags, environment.chosenListenAddress?.description
            )
        }
        let place = try identity.location()
        sites = try environment.siteTunnels(of: identity)
        original = Self.markedOriginal(of: identity, in: environment)
        self.identity = identity
        environment.whereabouts.place(identity.nodeID, at: place, problem: nil)
    }

    /// `found` makes the cluster, on the node that founds it.
    ///
    /// - Parameter replacesRoot: whether the cluster gets a new root certificate if its own has ended.
    func takeUp(
        _ found: (@Sendable (ManagerRole) async throws -> Void)? = nil, replacingEndedRoot replacesRoot: Bool = false
    ) async throws {
        if original != nil { return try await resumeAsCopy() }
        try await openSites()
        try ManagerFolder.removeFormer(of: identity, in: environment.configuration.dataDirectory)
        if identity.role != .manager {
            try environment.identityFile.open()
            openWorkerPort()
        }
        if identity.role == .manager {
            try catalogFile.remove()
            let role = try await ManagerRole.open(identity, credentials, environment, isFounder: found != nil)
            manager = role
            try await found?(role)
            if replacesRoot { try await role.replaceEndedRoot() }
        }
        let certificates = CertificateRenewal(credentials, links: links) { [weak self] in
            await self?.possibleManagers() ?? []
        } keep: { [weak self] in
            try await self?.keep($0)
        } reissue: { [weak self] in
            try await self?.issueOwnCertificate() ?? false
        }
        await certificates.reissueIfInvalid()
        agent = try await AgentRole.open(
            identity, links: links, sites: sites, environment, managers: { [seat] in seat.endpoints() },
            onManagers: { [weak self] in await self?.remember($0) }, onRenewal: { certificates.renewSoon() },
            // Apart from the agent's session, which it ends.
            onCopy: { [weak self] address in Task { await self?.becomeCopy(of: address) } },
            onRemoval: { [weak self, nodeID = identity.nodeID] in self?.markAsRemoved(nodeID) })
        if exclusionNotices != nil { await agent?.removeTasksAndNetworks() }
        if identity.role != .manager, !isOver { environment.discovery.follow(savingTo: catalogFile) }
        // Lives as long as the membership, which no scope encloses.
        renewal = Task { await certificates.run() }
        // The same.
        roles = Task { [weak self, time, roleSignal] in
            await ControlLoop(
                to: "change the role of this node", on: time, wokenBy: roleSignal, retry: Limits.roleRetry
            ).run {
                try await self?.assumeRole()
                return nil
            }
        }
        let findSite = { @Sendable [weak self] in try await self?.followSite() }
        // The same.
        addresses = Task { [weak self, siteSignal, events = environment.loops.cluster] in
            async let _: Void = ControlLoop(to: "find the site of this node", on: events.time, wokenBy: siteSignal)
                .run { try await findSite() }
            let loop = ControlLoop(
                to: "note the address of this node", on: events.time, rest: .fixed(Limits.addressCheck))
            let watch = try? AddressWatch(on: events, waking: loop.signal)
            await loop.run {
                try await self?.followAddressWhileRunning()
                return await self?.follower.isWaiting == true || watch == nil ? Limits.addressCheck : nil
            }
        }
    }

    /// A worker does its work without it.
    private func openWorkerPort() {
        guard workerPort == nil, !isOver else { return }
        let listen = environment.configuration.listenAddress
        do {
            workerPort = try WorkerPort(
                on: listen, credentials, loop: environment.loops.cluster, whereabouts: environment.whereabouts,
                images: environment.configuration.sharesImages ? environment.images.answer : nil,
                volumes: environment.volumes
            ) { [weak self] in await self?.managers() ?? [] }
        } catch {
            log.warning(
                "cannot listen on the cluster port, so other nodes cannot ask this one for the managers, nor for images directly",
                ["on": listen, "error": "\(error)"])
        }
    }

    private func closeWorkerPort() {
        workerPort?.close()
        workerPort = nil
    }

    // MARK: Changing the role

    /// Becomes what the identity says, in place: the agent, its containers and networks are not touched. A restart does the
    /// same.
    private func assumeRole() async throws {
        while !isOver, !Task.isCancelled {
            if let manager, identity.role != .manager || manager.identity.incarnation != identity.incarnation {
                self.manager = nil
                await manager.stop()
                log.info("this node is no longer a manager", ["node": identity.nodeID])
            }
            try ManagerFolder.removeFormer(of: identity, in: environment.configuration.dataDirectory)
            if identity.role != .manager {
                try environment.identityFile.open()
                openWorkerPort()
                environment.discovery.follow(savingTo: catalogFile)
            }
            if identity.role == .manager, manager == nil {
                closeWorkerPort()
                await environment.discovery.stopFollowing()
                try catalogFile.remove()
                let role = try await ManagerRole.open(identity, credentials, environment, isFounder: false)
                if isOver { return await role.stop() }
                manager = role
                log.info("this node is now a manager", ["node": identity.nodeID])
                // The identity may be another one by now.
                continue
            }
            return
        }
    }

    /// Before a forced leave: the others need not count it as lost. Where they would lose their quorum by it, or nobody leads,
    /// it leaves as it is.
    private func stepDown(_ manager: ManagerRole) async {
        guard !manager.isAlone else { return }
        do {
            let deadline = time.monotonic + Limits.stepDown
            let late = HTTPError(.gatewayTimeout, "the leader does not respond within \(Limits.stepDown)")
            try await withTimeLimit(Limits.stepDown, on: time, orThrow: late) { try await manager.requestDemotion() }
            let rest = deadline - time.monotonic
            guard try await time.poll(every: Limits.stepDownLook, within: rest, until: { self.manager == nil }) else {
                throw HTTPError(.gatewayTimeout, "not complete after \(Limits.stepDown)")
            }
        } catch {
            log.warning("left without being demoted", ["error": "\(HTTPError(describing: error).message)"])
        }
    }

    enum Limits {
        static let roleRetry = Backoff(from: .seconds(1), to: .seconds(30))
        /// For the group to let this manager go.
        static let stepDown: Duration = .seconds(10)
        static let stepDownLook: Duration = .milliseconds(20)
        /// Between two checks of the host's addresses while they change. A leader that moves has to be found before nodes count as down.
        static let addressCheck: Duration = .seconds(1)
        /// For the managers to note that this node leaves.
        static let goodbye: Duration = .seconds(3)
        static let goodbyeRetry: Duration = .milliseconds(50)
        /// For the other nodes to hear of it, before the containers are told to stop.
        static let drain: Duration = .milliseconds(250)
        /// For the agent to register with a manager that the operator named.
        static let reconnection: Duration = .seconds(15)
        static let reconnectionLook: Duration = .milliseconds(50)
        /// For the first manager to have a new node registered.
        static let readiness: Duration = .seconds(5)
    }

    /// Issues this manager a certificate from its own copy of the state. Returns false on a worker.
    private func issueOwnCertificate() async throws -> Bool {
        guard let manager else { return false }
        let key = PrivateKey.generate()
        let (certificate, roots) = try await manager.renew(identity.nodeID, CertificateRequest(signedBy: key).der)
        guard let certificate else {
            throw HTTPError(
                .serviceUnavailable, "the private key of the root certificate is missing until its rotation is complete"
            )
        }
        try await keep(
            NodeCredentials(key: key, certificate: certificate, roots: Certificate.all(pem: [UInt8](roots.utf8))))
        return true
    }

    /// Durable when it returns.
    func write(_ next: NodeIdentity) throws {
        try environment.identityFile.save(next)
        identity = next
    }

    /// Durable first: a certificate in use is one that a restart finds.
    func keep(_ next: NodeCredentials) async throws {
        guard !isOver else { throw CancellationError() }
        var renewed = identity
        renewed.take(next)
        let isOther = (renewed.role, renewed.incarnation) != (identity.role, identity.incarnation)
        if isOther, renewed.role == .manager { try environment.managerFolder(of: renewed).noteBeginning() }
        try write(renewed)
        let former = credentials.value
        credentials.replace(by: next)
        if !former.roots.allSatisfy(next.roots.contains) { await manager?.close(besides: next.roots) }
        if isOther {
            roleSignal.wake()
        } else if next.certificate != former.certificate {
            // The leader retires the former root only after this node has reported its new certificate.
            await manager?.raftLinks.reconnect()
        }
    }

    /// The managers that this node knows of.
    private func managers() async -> [ManagerEndpoint] {
        if manager != nil { return seat.endpoints() }
        let told = await agent?.managers() ?? []
        // It may have been one itself a moment ago.
        return (told.isEmpty ? identity.managers : told).filter { $0.nodeID != identity.nodeID }
    }

    /// The same and others that may be managers: one that was demoted while it was off knows least of all who they are.
    func possibleManagers() async -> [ManagerEndpoint] {
        var seen: Set<ManagerEndpoint> = []
        let told = await agent?.managers() ?? []
        return (seat.endpoints() + told + identity.managers).filter { seen.insert($0).inserted }
    }

    /// Writes down who the managers are, so that the daemon finds one after a restart, however many were replaced since.
    private func remember(_ managers: [ManagerEndpoint]) {
        // Managers that were restored from a backup may have the node again.
        if exclusionNotices == nil { try? Files.unlink(removalMark) }
        guard !isOver, Set(managers) != Set(identity.managers) else { return }
        identity.managers = managers
        do {
            try environment.identityFile.save(identity)
        } catch {
            log.warning("cannot save the list of managers", ["error": "\(error)"])
        }
    }

    // MARK: The ways out

    /// Stops taking part; containers go on, and so does the identity.
    func stop() async {
        await endConnections()
        await agent?.stop()
        await forgetRoles()
        exclusionNotices?.cancel()
    }

    /// Ends the tasks and forgets the cluster.
    func leave(force: Bool) async throws {
        if let manager {
            guard force else { throw await manager.leavingNeedsForce() }
            if exclusionNotices == nil { await stepDown(manager) }
        }
        await endConnections()
        exclusionNotices?.cancel()
        if let agent {
            await sayGoodbye(agent)
            await agent.leave()
        } else {
            // A beginning that failed may have got as far as the tasks; they carry the node's id.
            await environment.agent.endTasks(within: AgentRole.Limits.leave)
        }
        await forgetRoles()
        environment.discovery.leaveCluster()
        environment.managerFolder(of: identity).prepareRemoval()
        try environment.identityFile.remove()
        try forgetCopy()
        try Files.unlink(removalMark)
        try catalogFile.remove()
        try await sites.remove()
        try ManagerFolder.removeAll(of: identity, in: environment.configuration.dataDirectory)
    }

    /// From here on, nothing changes the identity or the role.
    func endConnections() async {
        isOver = true
        renewal?.cancel()
        addresses?.cancel()
        closeWorkerPort()
        roles?.cancel()
        await roles?.value
        roles = nil
        await environment.discovery.stopFollowing()
    }

    func forgetRoles() async {
        agent = nil
        await manager?.stop()
        manager = nil
        siteUpkeep?.cancel()
        await siteUpkeep?.value
    }

    // MARK: For the API's routes

    /// The `Swarm` object of `/info`.
    func info() async -> SystemInfo.Swarm {
        var info = SystemInfo.Swarm()
        info.nodeID = identity.nodeID
        info.nodeAddress = SocketAddress.parse(identity.advertiseAddress)?.hostText ?? identity.advertiseAddress
        info.localNodeState = .active
        info.controlAvailable = manager != nil
        info.remoteManagers = await managers().map { SystemInfo.RemoteManager(nodeID: $0.nodeID, address: $0.address) }
        if let manager { await manager.describe(&info) }
        if let problem = environment.whereabouts.problem { info.error = problem }
        if let advice = await agent?.advice(wasRemoved: isMarkedAsRemoved) { info.error = advice }
        if let waiting = await agent?.waitingWork() {
            info.error += (info.error.isEmpty || info.error.hasSuffix(".") ? " " : ". ") + waiting
            info.error = info.error.trimmed
        }
        if let advice = adviceToCopy { info.error = advice }
        // To leave and join again is no way for all nodes at once.
        if let advice = manager?.adviceOnceRootEnded ?? credentials.value.adviceIfInvalid(at: time.wall) {
            info.error = advice
        }
        return info
    }
}
