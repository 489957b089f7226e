import Channels
import HTTP
import Model
import Platform
import Store
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport

@Suite(.timeLimit(.minutes(15))) struct ClusterRoutesTests {
    private static let authority = CertificateAuthority.make(clusterID: "cluster")
    private let tokens = JoinTokens(worker: "SWMTKN-1-digest-worker", manager: "SWMTKN-1-digest-manager")

    private func found(_ api: TestAPI) async throws {
        try await api.cluster.write { tx in
            try tx.put(
                ClusterSecrets(
                    id: "cluster", createdAt: start, joinTokens: tokens,
                    rootCertificate: String(decoding: Self.authority.root.pem, as: UTF8.self),
                    rootKey: String(decoding: Self.authority.key.pem, as: UTF8.self)
                ))
        }
    }

    private func version(_ api: TestAPI) -> (String, String?) {
        ("version", "\(api.cluster.snapshot.get(Cluster.self, "cluster")?.version.index ?? 0)")
    }

    @Test func beforeItIsMadeAClusterSaysSo() async throws {
        try await TestAPI.run { api in
            #expect(try await api.get("/swarm").status == 503)
            try await found(api)
            let answer = try await api.get("/swarm")
            #expect(answer.status == 200 && answer.text.contains("SWMTKN-1-digest-worker"))
            #expect(answer.text.contains("BEGIN CERTIFICATE") && !answer.text.contains("PRIVATE KEY"))
            #expect(!answer.text.contains(#""RootRotation":{"#))
        }
    }

    /// `docker info` shows it, and clients send it back, whole or in part. What they set is kept for them, and changes nothing.
    @Test func consensusSettingsAreKept() async throws {
        try await TestAPI.run { api in
            try await found(api)
            let shown =
                #""Raft":{"ElectionTick":5,"HeartbeatTick":1,"KeepOldSnapshots":0,"#
                + #""LogEntriesForSlowFollowers":2000,"SnapshotInterval":50000}"#
            #expect(try await api.get("/swarm").text.contains(shown))
            func update(_ raft: String) async throws -> TestAPI.Answer {
                try await api.call(.post, "/swarm/update", query: [version(api)], #"{"Name":"default",\#(raft)}"#)
            }
            for same in [
                shown, #""Raft":{"ElectionTick":5}"#, #""Raft":{"ElectionTick":0,"HeartbeatTick":0}"#, #""Raft":null"#,
            ] {
                #expect(try await update(same).status == 200)
                #expect(api.cluster.snapshot.get(Cluster.self, "cluster")?.spec.raft == nil)
            }
            #expect(try await update(#""Raft":{"SnapshotInterval":7,"KeepOldSnapshots":3}"#).status == 200)
            let other = shown.replacing("50000", with: "7").replacing(#"Snapshots":0"#, with: #"Snapshots":3"#)
            #expect(try await api.get("/swarm").text.contains(other))
            #expect(try await update(other).status == 200)
            #expect(try await api.get("/swarm").text.contains(other))
            #expect(try await update(#""Raft":{"ElectionTick":-1}"#).status == 400)
            #expect(try await update(#""Raft":{"Other":1}"#).status == 501)
        }
    }

    @Test(arguments: [("rotateWorkerToken", true), ("rotateManagerToken", false)])
    func rotatingOneTokenKeepsTheOther(flag: String, isWorkers: Bool) async throws {
        try await TestAPI.run { api in
            try await found(api)
            let answer = try await api.call(
                .post, "/swarm/update", query: [version(api), (flag, "true")],
                #"{"Name":"default","Raft":{"ElectionTick":5},"CAConfig":{"NodeCertExpiry":3600000000000}}"#)
            #expect(answer.status == 200, "\(answer.text)")
            let now = try #require(api.cluster.snapshot.get(ClusterSecrets.self, "cluster")?.joinTokens)
            #expect((now.worker != tokens.worker) == isWorkers)
            #expect((now.manager != tokens.manager) == !isWorkers)
            #expect(JoinToken(now.worker)?.clusterDigest == "digest")
        }
    }

    @Test(arguments: [
        (#"{"Name":"default","Dispatcher":{"HeartbeatPeriod":1000}}"#, 400),
        (#"{"Name":"default","Dispatcher":{"HeartbeatPeriod":-5}}"#, 400),
        (#"{"Name":"default","CAConfig":{"NodeCertExpiry":9}}"#, 400),
        (#"{"Name":"default","CAConfig":{"NodeCertExpiry":-1}}"#, 400),
        (#"{"Name":"default","CAConfig":{"SigningCACert":"x"}}"#, 400),
        (#"{"Name":"default","CAConfig":{"ForceRotate":1,"SigningCACert":"x"}}"#, 400),
        (#"{"Name":"default","CAConfig":{"ForceRotate":1,"SigningCACert":"x","SigningCAKey":"y"}}"#, 400),
        (#"{"Name":"default","CAConfig":{"ExternalCAs":[{"Protocol":"cfssl"}]}}"#, 501),
        (#"{"Name":"default","TaskDefaults":{"LogDriver":{"Name":"syslog"}}}"#, 501), ("", 400), ("{", 400),
        (#"{"Name":"default","Orchestration":{"TaskHistoryRetentionLimit":"x"}}"#, 400),
    ]) func invalidClusterUpdateIsRefused(body: String, status: Int) async throws {
        try await TestAPI.run { api in
            try await found(api)
            let answer = try await api.call(.post, "/swarm/update", query: [version(api)], body)
            #expect(answer.status == status, "\(answer.text)")
        }
    }

    @Test func anUpdateNamesTheVersionItSaw() async throws {
        try await TestAPI.run { api in
            try await found(api)
            let seen = version(api)
            let body = #"{"Name":"default","Orchestration":{"TaskHistoryRetentionLimit":2}}"#
            #expect(try await api.call(.post, "/swarm/update", body).status == 400)
            #expect(try await api.call(.post, "/swarm/update", query: [seen], body).status == 200)
            #expect(try await api.call(.post, "/swarm/update", query: [seen], body).status == 500)
        }
    }

    /// Managers lock themselves by a key that the state has while they are to, and another one when it is rotated.
    @Test func theUnlockKeyFollowsFromTheSpecification() async throws {
        try await TestAPI.run { api in
            try await found(api)
            func update(_ encryption: String, rotating: Bool = false) async throws -> Int {
                let body = #"{"Name":"default"\#(encryption)}"#
                let query = [version(api)] + (rotating ? [("rotateManagerUnlockKey", "true")] : [])
                return try await api.call(.post, "/swarm/update", query: query, body).status
            }
            func key() async throws -> UnlockKey? {
                let text = try await api.get("/swarm/unlockkey").text
                #expect(try await !api.get("/swarm").text.contains("SWMKEY"))
                return UnlockKey(text.replacing(#"{"UnlockKey":""#, with: "").replacing(#""}"#, with: ""))
            }
            let (on, off) = (
                #","EncryptionConfig":{"AutoLockManagers":true}"#, #","EncryptionConfig":{"AutoLockManagers":false}"#
            )
            #expect(try await key() == nil)
            #expect(try await update(off, rotating: true) == 400)
            #expect(try await update(on) == 200)
            var isUnread: Bool? { api.cluster.store.snapshot.all(ClusterSecrets.self).first?.isUnlockKeyUnread }
            #expect(isUnread == true)
            let first = try #require(try await key())
            #expect(isUnread == nil)
            #expect(try await update(on) == 200)
            #expect(try await update("") == 200, "who says nothing of it changes nothing of it")
            #expect(try await key() == first)
            #expect(try await update(on, rotating: true) == 200)
            let second = try #require(try await key())
            #expect(second != first)
            #expect(try await update(off) == 200)
            #expect(try await key() == nil)
        }
    }

    @Test func callerChoosesTheUnlockKeyOnlyIfANewOneIsNeeded() async throws {
        try await TestAPI.run { api in
            try await found(api)
            func update(offering key: String, rotating: Bool) async throws -> Int {
                try await api.call(
                    .post, "/swarm/update", query: [version(api), ("rotateManagerUnlockKey", "\(rotating)")],
                    #"{"Name":"default","EncryptionConfig":{"AutoLockManagers":true}}"#,
                    headers: [UnlockKey.field: key]
                ).status
            }
            var stored: String? { api.cluster.store.snapshot.all(ClusterSecrets.self).first?.unlockKey }
            let (first, second) = (UnlockKey.random().text, UnlockKey.random().text)
            #expect(try await update(offering: first, rotating: false) == 200)
            #expect(try await update(offering: second, rotating: false) == 200)
            #expect(try await update(offering: "SWMKEY-1-short", rotating: true) == 400)
            #expect(stored == first)
            #expect(try await update(offering: second, rotating: true) == 200)
            #expect(stored == second)
            #expect(api.cluster.store.snapshot.all(ClusterSecrets.self).first?.isUnlockKeyUnread == nil)
        }
    }

    @Test func theRootIsChangedWhenTheCountGoesUp() async throws {
        try await TestAPI.run { api in
            try await found(api)
            let body = #"{"Name":"default","CAConfig":{"ForceRotate":1}}"#
            let answer = try await api.call(.post, "/swarm/update", query: [version(api)], body)
            #expect(answer.status == 200, "\(answer.text)")
            let state = try await api.get("/swarm")
            #expect(state.text.contains(#""RootRotation":{"Phase":"trusting""#), "\(state.text)")
            #expect(state.text.contains(#""RootRotationInProgress":true"#) && !state.text.contains("PRIVATE KEY"))
            // The same count again asks for nothing.
            #expect(try await api.call(.post, "/swarm/update", query: [version(api)], body).status == 200)
            let next = #"{"Name":"default","CAConfig":{"ForceRotate":2}}"#
            let again = try await api.call(.post, "/swarm/update", query: [version(api)], next)
            #expect(again.status == 400 && again.text.contains("already in progress"))
        }
    }

    /// `docker swarm ca --rotate --ca-cert FILE --ca-key FILE` leaves the count as it is.
    @Test func anotherCertificateIsARotation() async throws {
        try await TestAPI.run { api in
            try await found(api)
            let next = CertificateAuthority.make(clusterID: "cluster")
            func update(to authority: CertificateAuthority) async throws -> TestAPI.Answer {
                let texts = [authority.root.pem, authority.key.pem].map {
                    JSON.quoted(String(decoding: $0, as: UTF8.self))
                }
                let config = #"{"SigningCACert":\#(texts[0]),"SigningCAKey":\#(texts[1])}"#
                return try await api.call(
                    .post, "/swarm/update", query: [version(api)], #"{"Name":"default","CAConfig":\#(config)}"#)
            }
            #expect(try await update(to: Self.authority).status == 200)
            #expect(api.cluster.snapshot.get(ClusterSecrets.self, "cluster")?.rotation == nil, "it is in force")
            for _ in 0..<2 {
                let answer = try await update(to: next)
                #expect(answer.status == 200, "\(answer.text)")
            }
            let rotation = api.cluster.snapshot.get(ClusterSecrets.self, "cluster")?.rotation
            #expect(rotation?.certificate == String(decoding: next.root.pem, as: UTF8.self))
            #expect(try await !api.get("/swarm").text.contains("PRIVATE KEY"))
        }
    }

    @Test(arguments: ["{}", #"{"TaskDefaults":{}}"#]) func membersThatAnUpdateLeavesOutAreStillShown(body: String)
        async throws
    {
        try await TestAPI.run { api in
            try await found(api)
            #expect(try await api.call(.post, "/swarm/update", query: [version(api)], body).status == 200)
            let text = try await api.get("/swarm").text
            for member in [#""TaskDefaults":{}"#, #""Name":"default""#, #""AutoLockManagers":false"#] {
                #expect(text.contains(member))
            }
        }
    }
}
