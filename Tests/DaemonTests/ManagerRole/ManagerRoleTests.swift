import Channels
import HTTP
import Model
import Platform
import Raft
import Store
import Synchronization
import TestSupport
import Testing

@testable import Daemon
@testable import Dispatcher
@testable import Manager
@testable import Planning

/// A real manager over real connections.
@Suite(.timeLimit(.minutes(15)), .enabled(if: TestManager.canRun, "needs root, runc and conmon"))
struct ManagerRoleTests {
    /// As on a disk that is full for a moment. The state stayed in use, so that no later attempt could succeed.
    @Test func managerStartsAfterAnAttemptThatFailed() async throws {
        let folder = try TemporaryDirectory("manager")
        let loops = try Loops(time: SystemTime())
        defer { loops.stop() }
        let (identity, _, environment) = try await TestManager.founder(in: folder.path, loops)
        let credentials = try identity.openCredentials()
        // Where the note goes that there is a state.
        let marker = environment.configuration.dataDirectory + "/state-folder"
        try Files.createDirectories(marker)
        await #expect(throws: SystemError.self) {
            try await ManagerRole.open(identity, credentials, environment, isFounder: true)
        }
        try Files.remove(marker)
        let role = try await ManagerRole.open(identity, credentials, environment, isFounder: true)
        await role.stop()
    }

    /// As where the log was moved away. Once it is back, the same start is to succeed: the flag was ignored then, and the manager had
    /// no majority.
    @Test func forceNewClusterMayBeRepeatedAfterAnAttemptThatFailed() async throws {
        let folder = try TemporaryDirectory("manager")
        let loops = try Loops(time: SystemTime())
        defer { loops.stop() }
        let (identity, _, environment) = try await TestManager.founder(in: folder.path, loops)
        let credentials = try identity.openCredentials()
        let role = try await ManagerRole.open(identity, credentials, environment, isFounder: true)
        await role.stop()
        let path = environment.managerFolder(of: identity).path
        for name in try Files.list(path + "/raft") where name.hasPrefix("segment-") {
            try Files.remove("\(path)/raft/\(name)")
        }
        await #expect(throws: ConfigurationError.self) {
            _ = try await ManagerRole.forceNewCluster(of: identity, environment)
        }
        let former = try FormerManagers.load(from: path)
        #expect(!former.isFlagSpent)
    }

    /// The restored leader would add the other managers to its Raft group, and depose the leader of their cluster.
    @Test func restoredStateHasOneManagerBeforeRaftStarts() async throws {
        try await TestManager.run { original in
            let folder = try TemporaryDirectory("restored")
            let (identity, _, environment) = try await TestManager.founder(in: folder.path, original.loops)
            var bytes: [UInt8] = []
            for try await piece in try await original.role.backup().pieces { bytes += piece }
            let backup = try BackupReader.read(ManagerRole.schema) { exchange(&bytes, with: []) }

            try await ManagerRole.layDown(backup, for: identity, environment, root: nil, recovery: nil)
            let store = try Store(
                path: environment.managerFolder(of: identity).path + "/state.db",
                keys: try environment.identityFile.dataKeys(of: identity), schema: ManagerRole.schema)
            #expect(store.snapshot.all(Node.self).map(\.id) == [identity.nodeID])
            #expect(store.snapshot.has(RemovedNode.self, original.identity.nodeID))
            try store.close()
        }
    }

    /// Nobody could hear this manager, nor join it, and it could issue itself no certificate.
    @Test func aRootThatHasEndedIsReplaced() async throws {
        let now = WallClock.now()
        let ended = CertificateAuthority.make(clusterID: "c1", now: now + .seconds(-7200), validity: .seconds(3600))
        try await TestManager.run(under: ended) { manager in
            let (role, key) = (manager.role, PrivateKey.generate())
            let request = CertificateRequest(signedBy: key).der
            #expect(manager.credentials.value.certificate.notAfter < now)
            #expect(role.adviceOnceRootEnded?.contains("--force-new-cluster") == true)
            await #expect(throws: HTTPError.self) { try await role.renew(manager.identity.nodeID, request) }
            let former = manager.secrets?.joinTokens

            try await role.replaceEndedRoot()
            #expect(role.adviceOnceRootEnded == nil)
            let (issued, roots) = try await role.renew(manager.identity.nodeID, request)
            let certificate = try #require(issued)
            #expect(certificate.notAfter > now && roots == manager.secrets?.rootCertificate)
            #expect(manager.secrets?.joinTokens != former)
            // Nodes can join again.
            manager.credentials.replace(
                by: try NodeCredentials(
                    key: key, certificate: certificate, roots: Certificate.all(pem: [UInt8](roots.utf8))))
            let joined = try await manager.admit(.worker)
            joined.channel.close()

            // A good one stays.
            try await role.replaceEndedRoot()
            #expect(roots == manager.secrets?.rootCertificate)
        }
    }

    // MARK: Joins that fail

    @Test func nodeThatGivesUpJoiningIsForgotten() async throws {
        try await TestManager.run { manager in
            let joined = try await manager.admit(.worker)
            #expect(manager.node(joined.id)?.status.message == NodeStatus.letIn)
            try await joined.channel.send(json: JoinerMessage.gaveUp("no runtime"))
            try await eventually { manager.node(joined.id) == nil }
            #expect(manager.store.snapshot.get(RemovedNode.self, joined.id) != nil)
            joined.channel.close()
        }
    }

    /// Nothing listens at port 1.
    @Test func aManagerThatIsNotReachedIsRefusedAndForgotten() async throws {
        try await TestManager.run { manager in
            let joined = try await manager.admit(.manager)
            try await joined.channel.send(json: JoinerMessage.ready)
            guard case .refused(let reason, _)? = try await joined.channel.receive(json: JoinHostMessage.self) else {
                Issue.record("not refused")
                return
            }
            #expect(reason.contains("does not respond at its advertise address 127.0.0.1:1"))
            #expect(manager.node(joined.id) == nil)
            #expect(manager.raft.status.configuration.voters.count == 1)
            joined.channel.close()
        }
    }

    @Test(arguments: [NodeRole.worker, .manager])
    func hostOfAnOlderVersionIsRefusedFinallyAndANewerOneJoins(role: NodeRole) async throws {
        try await TestManager.run { manager in
            let last: Int = ProtocolVersion.oldestAccepted
            for (version, step) in [(last - 1, "Stop clusterd on all nodes"), (last, "Upgrade clusterd there")] {
                let refusal = await #expect(throws: TestManager.Refusal.self) {
                    try await manager.admit(role, version: version)
                }
                #expect(refusal?.reason.contains(step) == true && refusal?.isFinal == true)
            }
            let joined = try await manager.admit(role, version: ProtocolVersion.current + 1)
            #expect(manager.node(joined.id) != nil)
            joined.channel.close()
        }
    }

    /// It may have written down who it is, and come back.
    @Test func nodeThatDisconnectsWhileJoiningIsKept() async throws {
        try await TestManager.run { manager in
            let joined = try await manager.admit(.worker)
            #expect(await !manager.role.channels.nodeIDs.isEmpty)
            joined.channel.close()
            try await eventually { await manager.role.channels.nodeIDs.isEmpty }
            #expect(manager.node(joined.id) != nil)
            let current = CurrentCredentials(joined.credentials)
            #expect(try await manager.renew(current).node == joined.credentials.node)
        }
    }

    /// A request that is sent once more, with a token that is good, makes no second certificate of the first node's.
    @Test func repeatedJoinMakesASecondNode() async throws {
        try await TestManager.run { manager in
            let key = PrivateKey.generate()
            let first = try await manager.admit(.worker, key: key)
            let second = try await manager.admit(.worker, key: key)
            #expect(first.id != second.id)
            for joined in [first, second] { joined.channel.close() }
        }
    }

    // MARK: Addresses

    /// Each that is down would hold up the others for as long as a connection may take.
    @Test func managerThatHasMovedTellsWorkersThatAreUp() async throws {
        try await TestManager.run { manager in
            let calls = Mutex(0)
            let silent = try SocketListener(on: .ipv4(.loopback, 0), loop: manager.outside) { stream in
                calls.withLock { $0 += 1 }
                stream.close()
            }
            defer { silent.close() }
            let (up, down) = (try await manager.admit(.worker), try await manager.admit(.worker))
            let whereabouts = Whereabouts()
            let port = try WorkerPort(
                on: .ipv4(.loopback, 0), CurrentCredentials(up.credentials), loop: manager.outside,
                whereabouts: whereabouts
            ) { [] }
            defer { port.close() }
            try await manager.change(up.id) { $0.clusterAddress = "\(port.address)" }
            try await manager.change(down.id) { node in
                node.clusterAddress = "\(silent.address)"
                // Otherwise the leader calls it now and then.
                node.status.state = .down
                node.status.note(.left)
            }
            await manager.role.callAllNodes()
            #expect(whereabouts.found.map(\.nodeID) == [manager.identity.nodeID])
            #expect(calls.withLock { $0 } == 0)
            for joined in [up, down] { joined.channel.close() }
        }
    }

    // MARK: Roles

    @Test func roleComesFromStateNotFromCertificate() async throws {
        try await TestManager.run { manager in
            let joined = try await manager.admit(.worker)
            try await joined.channel.send(json: JoinerMessage.ready)
            _ = try await joined.channel.receive(json: JoinHostMessage.self)
            let current = CurrentCredentials(joined.credentials)
            let open = { (purpose: ChannelPurpose) async -> Bool in
                let links = ClusterLinks(current, loop: manager.outside)
                guard let channel = try? await links.open(purpose, to: manager.address) else { return false }
                channel.close()
                return true
            }
            #expect(await open(.dispatch))
            #expect(await !open(.raft))
            try await manager.change(joined.id) { $0.wish(.manager) }
            #expect(try await manager.renew(current).node.role == .manager)
            #expect(current.value.node.incarnation == 1)
            try await eventually { manager.node(joined.id)?.hasItsCertificate == true }
            for purpose in [ChannelPurpose.raft, .api, .dispatch] { #expect(await open(purpose), "\(purpose)") }
            // It leaves the group, in which it never was, and counts as a worker: its certificate is worth no more.
            try await manager.change(joined.id) { $0.wish(.worker) }
            try await eventually { manager.node(joined.id)?.role == .worker }
            for purpose in [ChannelPurpose.raft, .api] { #expect(await !open(purpose), "\(purpose)") }
            #expect(await open(.dispatch))
            #expect(try await manager.renew(current).node.role == .worker)
            #expect(try await manager.renew(current).node.incarnation == 1)
        }
    }

    // MARK: A root without its key

    @Test func aRootWithoutItsKeyIsChanged() async throws {
        try await TestManager.run { manager in
            let joined = try await manager.admit(.worker)
            try await joined.channel.send(json: JoinerMessage.ready)
            _ = try await joined.channel.receive(json: JoinHostMessage.self)
            let (worker, founder) = (CurrentCredentials(joined.credentials), manager.credentials)
            try await manager.write { transaction in
                var secrets = try #require(transaction.snapshot.all(ClusterSecrets.self).first)
                secrets.rootKey = "-----BEGIN NOTHING-----"
                try transaction.put(secrets)
            }
            // Nobody is renewed, nobody joins; what to do is said.
            let error = await #expect(throws: NoManager.self) { try await manager.renew(worker) }
            #expect(error?.description.contains("clusterctl manager ca rotate") == true)
            await #expect(throws: TestManager.Refusal.self) { try await manager.admit(.worker) }

            let next = CertificateAuthority.make(clusterID: "c1")
            try await manager.write { try RootRotation.begin(next, in: &$0) }
            for node in [worker, founder] {
                let before = node.value.certificate
                let trusting = try await manager.renew(node)
                #expect(trusting.certificate == before && trusting.roots.contains(next.root))
            }
            try await eventually { manager.secrets?.rotation?.phase == .issuing }
            for node in [worker, founder] { #expect(try await manager.renew(node).issuer == next.root) }
            try await eventually { manager.secrets?.rotation == nil }
            #expect(manager.secrets?.rootCertificate == String(decoding: next.root.pem, as: UTF8.self))
            #expect(try await manager.renew(worker).roots == [next.root])
            // Who joins now does so under the next root.
            let late = try await manager.admit(.worker)
            #expect(late.credentials.issuer == next.root)
            late.channel.close()
            joined.channel.close()
        }
    }

    /// Who joins in the middle of a change trusts both roots at once.
    @Test func joinsGoOnWhileTheRootIsChanged() async throws {
        try await TestManager.run { manager in
            let former = manager.credentials.value.issuer
            let next = CertificateAuthority.make(clusterID: "c1")
            try await manager.write { try RootRotation.begin(next, in: &$0) }
            let first = try await manager.admit(.worker)
            #expect(first.credentials.issuer == former && first.credentials.roots == [former, next.root])
            _ = try await manager.renew(manager.credentials)
            try await eventually { manager.secrets?.rotation?.phase == .issuing }
            _ = try await manager.renew(manager.credentials)
            let second = try await manager.admit(.worker)
            #expect(second.credentials.issuer == next.root && second.credentials.roots == [former, next.root])
            for joined in [first, second] { joined.channel.close() }
        }
    }
}
