import Channels
import Discovery
import Dispatcher
import HTTP
import Manager
import Model
import Platform
import Raft
import Store

/// A manager's state as a whole: out into a backup, in from one, and on alone where the other managers are lost.
extension ManagerRole {
    /// Tables and commands of a manager's state.
    static let schema = Schema(
        tables: Schema.clusterTables, kinds: DiscoverySchema.kinds, parts: DiscoverySchema.parts)

    static func raftOptions(
        of identity: NodeIdentity, _ environment: MembershipEnvironment, isFounder: Bool, keys: DataKeys? = nil
    ) throws -> RaftNode.Options {
        let id = identity.place
        var options = RaftNode.Options(id: id, directory: environment.managerFolder(of: identity).path + "/raft")
        options.settings.announcementDelay = .milliseconds(1)
        if let entries = environment.configuration.snapshotEntries {
            options.settings.snapshotAfterEntries = entries
            // Entries of a kilobyte, as who asks for so many has room for them.
            options.settings.snapshotAfterBytes = max(options.settings.snapshotAfterBytes, Int(entries) << 10)
        }
        options.sealing = FileSealing(try keys ?? environment.identityFile.dataKeys(of: identity))
        if isFounder {
            options.founders = Raft.Configuration(voters: [Member(id: id, address: identity.advertiseAddress)])
        }
        return options
    }

    // MARK: Backup

    /// A copy of the state on its way out.
    struct BackupStream: Sendable {
        let header: BackupHeader
        /// Why it may lack what the cluster acknowledged; nil if it lacks nothing of before it was asked for.
        let doubt: String?
        let pieces: ThreadedPieces
    }

    /// This manager's copy of the state as of one moment, with everything that was acknowledged before the call where a leader
    /// says how far that is. Nothing waits for it.
    func backup() async throws -> BackupStream {
        let lag = await reachLeader()
        let doubt = try Self.doubt(about: raft.status) ?? lag
        let (snapshot, position) = store.standing
        guard let cluster = snapshot.all(Cluster.self).first else {
            throw HTTPError(
                .serviceUnavailable, "this manager has no state yet. Try again in a moment or use another manager")
        }
        let header = BackupHeader(
            clusterID: cluster.id, revision: snapshot.revision, position: position, createdAt: time.wall)
        return BackupStream(
            header: header, doubt: doubt,
            pieces: ThreadedPieces(named: "backup") { put in
                try StoredState(snapshot, at: position)
                    .writeBackup(of: header.clusterID, createdAt: header.createdAt, to: put)
            })
    }

    /// Nil on a node without volumes of its own, as in tests.
    func backupStorage(through nodes: NodeConnections) -> ResticStorage? {
        environment.volumes.map { volumes in
            ResticStorage(
                nodeID: identity.nodeID, volumes: volumes, images: environment.images, git: environment.git, time: time,
                client: nodes.client
            ) {
                [weak self] in
                guard let self else { throw CancellationError() }
                return try await backup().pieces
            }
        }
    }

    /// The warning for a backup of a state that differs from the others'; nil if it does not differ.
    ///
    /// - Throws: `HTTPError` 503 where there is a leader, and so a better copy.
    static func doubt(about status: RaftNode.Status) throws -> String? {
        guard status.divergence != nil else { return nil }
        guard status.leader == nil else {
            throw HTTPError(
                .serviceUnavailable,
                "the state of this manager is being replaced because it differs from the others. Try again in a moment or use "
                    + "another manager")
        }
        return "the state of this manager differs from the others. Use its backup only if no other manager has a state"
    }

    private func reachLeader() async -> String? {
        guard let discovery, raft.status.leader != nil else {
            return "the cluster has no leader. The backup contains the state that this manager knows"
        }
        do {
            if discovery.isLeading {
                try await discovery.confirmLeadership()
            } else {
                try await LeaderRevision(cluster: discovery).reach(isConsistent: true)
            }
            return nil
        } catch {
            return
                "the leader does not respond (\(HTTPError(describing: error).message)). The backup contains the state that this manager "
                + "knows"
        }
    }

    // MARK: Restore

    /// Creates the directory of a manager that is alone with the backup's state. Nothing else is changed.
    ///
    /// The state is changed before Raft starts. A leader adds the managers of its state to its Raft group and calls its workers, and
    /// the cluster that has made the backup may still be running.
    ///
    /// - Parameter root: replaces the root of the state, which cannot issue certificates any more.
    static func layDown(
        _ backup: Backup, for identity: NodeIdentity, _ environment: MembershipEnvironment,
        root: CertificateAuthority?, recovery: ClusterRecovery?
    ) async throws {
        let restored = Store(schema: schema)
        restored.install(StoredState(backup.snapshot, at: backup.header.position))
        let (proposer, time) = (OfflineProposer(restored), environment.time)
        try await ClusterRecovery.write(recovery, to: restored, through: proposer, at: time.wall)
        try await Admission(store: restored, proposer: proposer, clock: time)
            .takeOver(by: try Joiner(founder: identity, environment.configuration, availability: .active))
        if let root {
            try await restored.update(through: proposer, at: time.wall) { try RootRotation.replace(by: root, in: &$0) }
        }

        let (snapshot, position) = restored.standing
        let directory = environment.managerFolder(of: identity).path
        let keys = try environment.identityFile.dataKeys(of: identity)
        let options = try raftOptions(of: identity, environment, isFounder: true, keys: keys)
        try await runOnThread(named: "restore") {
            try Files.createDurableDirectories(directory, mode: 0o700)
            let store = try Store(path: directory + "/state.db", keys: keys, schema: schema)
            do {
                try store.replace(by: snapshot, at: position)
                try RaftNode.found(options, on: try ReplicatedStore(store).snapshot(), term: position.term)
            } catch {
                try? store.close()
                throw error
            }
            try store.close()
        }
        let log = Logger("manager")
        if root != nil {
            log.warning("the root certificate of the backup cannot be used any more and is replaced by a new one")
        }
        log.warning("restored from a backup, this node is the only manager", ["revision": snapshot.revision])
    }

    // MARK: Scrubbing

    /// Looks whether the rows in memory are still what was written; where they are not, the state is replaced by the leader's.
    func scrub() async {
        guard !Task.isCancelled else { return }
        let store = store
        guard (try? await runOnThread(named: "scrub") { store.isSound() }) == false else { return }
        log.error("rows of the state differ from what was written, check the memory of this machine")
        raft.reportDamage()
    }

    // MARK: On alone

    /// Makes this manager the only one of its cluster, before it starts: `--force-new-cluster`.
    ///
    /// - Returns: false if an earlier start has done so, and the flag stayed.
    /// - Throws: `ConfigurationError` where the managers that answer are enough for a quorum: then nothing is lost, and two
    ///   clusters would come of one.
    static func forceNewCluster(
        of identity: NodeIdentity, _ environment: MembershipEnvironment
    ) async throws -> Bool {
        let log = Logger("manager")
        guard identity.role == .manager else {
            throw ConfigurationError(
                "--force-new-cluster only works on a manager, but this node is a worker. Start clusterd without it")
        }
        let folder = environment.managerFolder(of: identity)
        let directory = folder.path
        let known = try FormerManagers.load(from: directory)
        guard !known.isFlagSpent else {
            log.warning("--force-new-cluster is ignored because an earlier start already applied it. Remove the flag")
            return false
        }
        let options = try raftOptions(of: identity, environment, isFounder: false)
        let configuration = try await folder.opening {
            try await runOnThread(named: "force") { try RaftNode.configuration(options) }
        }
        try await refuseWithQuorum(configuration, identity, environment, advice: "Start clusterd without it")
        let dropped = try await folder.opening {
            try await runOnThread(named: "force") {
                try RaftNode.forceNewGroup(options, at: identity.advertiseAddress) { dropped in
                    var former = known
                    former.add(dropped.map(\.id))
                    try former.save(in: directory)
                }
            }
        }
        // Only now: an attempt that fails, or is cut short, may be repeated. Done twice, it changes nothing more.
        var former = try FormerManagers.load(from: directory)
        former.isFlagSpent = true
        try former.save(in: directory)
        log.warning(
            "created a new cluster with this node as its only manager, former managers must leave and join again",
            ["dropped": dropped.map(\.address).joined(separator: " ")])
        return true
    }

    /// The flag may be given again: after a start without it, or one that failed.
    static func allowForcing(_ identity: NodeIdentity, _ environment: MembershipEnvironment) throws {
        let directory = environment.managerFolder(of: identity).path
        guard identity.role == .manager, Files.isDirectory(directory) else { return }
        var former = try FormerManagers.load(from: directory)
        guard former.isFlagSpent else { return }
        former.isFlagSpent = false
        try former.save(in: directory)
    }

    static func refuseWithQuorum(
        _ configuration: Raft.Configuration, _ identity: NodeIdentity, _ environment: MembershipEnvironment,
        advice: String
    ) async throws {
        let own = identity.place
        let others = Set(configuration.voters + configuration.outgoing).filter { $0.id != own }
        guard !others.isEmpty else { return }
        let credentials = try identity.openCredentials()
        let links = ClusterLinks(credentials, loop: environment.loops.cluster, own: environment.ownPort(credentials))
        let answering = await withTaskGroup(of: Member?.self) { group in
            for member in others {
                group.addTask {
                    guard let channel = try? await links.open(.raft, to: member.address) else { return nil }
                    defer { channel.close() }
                    return NodeID(of: channel.peer) == member.id ? member : nil
                }
            }
            var answering: [Member] = []
            for await member in group { if let member { answering.append(member) } }
            return answering
        }
        let halves = [configuration.voters, configuration.outgoing].filter { !$0.isEmpty }
        let isQuorum = halves.allSatisfy { half in
            half.filter { $0.id == own || answering.contains($0) }.count > half.count / 2
        }
        guard isQuorum else { return }
        let list = answering.map(\.address).sorted().joined(separator: ", ")
        throw ConfigurationError(
            "--force-new-cluster is not needed: \(answering.count + 1) of \(configuration.voters.count) "
                + "managers are reachable (\(list)), which is a majority. \(advice)")
    }

    /// After `--force-new-cluster`: gives the cluster a new root where the former has ended. Nobody else could hear this manager, nor
    /// could it issue itself a certificate. Not for a flag that stayed: a clock that is wrong at some later start would cost all nodes.
    func replaceEndedRoot() async throws {
        guard isAlone, adviceOnceRootEnded != nil else { return }
        try await waitToLead()
        try await manager.replaceRoot(by: .make(clusterID: identity.clusterID, now: time.wall))
        log.warning("the root certificate was expired and is replaced by a new one, all other nodes must join again")
    }

    /// The solution if the cluster's root has ended; nil while it is valid.
    nonisolated var adviceOnceRootEnded: String? {
        CertificatePolicy.adviceOnceRootEnded(in: store.snapshot, now: time.wall)
    }

    /// Removes the managers that `--force-new-cluster` has dropped from the state. A leader would add them to its Raft group again.
    func forgetFormerManagers(_ former: FormerManagers) async {
        let out = former.all.filter { former.isOut($0, of: raft.status.configuration) }
        guard !out.isEmpty else { return }
        let nodes = store.snapshot.all(Node.self).filter {
            $0.currentRole == .manager && out.contains(NodeID(of: $0.id, incarnation: $0.incarnation ?? 0))
        }
        guard !nodes.isEmpty else { return }
        do {
            try await manager.forget(nodes: nodes.map(\.id))
            log.warning(
                "removed the lost managers from the cluster",
                ["nodes": nodes.map { "\($0.description.hostname) (\($0.id))" }.joined(separator: ", ")])
        } catch {
            log.error("cannot remove the lost managers, run clusterctl node rm --force", ["error": "\(error)"])
        }
    }
}
