import Model
import Platform
import TestSupport
import Testing

@testable import Store

/// scenarios.md, Raft and storage, 19.
@Suite struct RowConversionTests {
    private static let error = "task: non-zero exit (1)"

    private static func cluster(migration: Int?) -> Cluster {
        var cluster = Cluster(
            id: "c", createdAt: start, spec: ClusterSpec(name: "default"), dataPathPort: 4789, defaultAddressPool: [],
            subnetSize: 24)
        cluster.migration = migration
        return cluster
    }

    private static func failedTask(_ id: String) -> ClusterTask {
        var task = makeTask(id, service: "s", slot: 1)
        task.status.error = error
        return task
    }

    /// A state with two failed tasks whose reason is only a sentence: one as a record, and one as JSON.
    private func fill(_ store: Store, migration: Int?) async throws {
        try await store.update(through: LocalProposer(store), at: start) {
            try $0.put(Self.cluster(migration: migration))
            try $0.put(Self.failedTask("record"))
        }
        let json = try ObjectCoding.encode(Self.failedTask("json"))
        let command = ObjectsCommand.command([.init(table: "task", id: "json", expected: 0, object: json)])
        _ = try await LocalProposer(store).propose(command.encoded)
    }

    private func reasons(_ snapshot: Snapshot) -> [TaskReason?] { snapshot.all(ClusterTask.self).map(\.status.reason) }

    private func backup(of store: Store) throws -> Backup {
        var pieces: [[UInt8]] = []
        try StoredState(store.snapshot, at: store.applied).writeBackup(of: "c", createdAt: start) { pieces.append($0) }
        return try BackupReader.read(.cluster) { pieces.isEmpty ? [] : pieces.removeFirst() }
    }

    @Test func rowsAreConvertedFromLogDatabaseSnapshotAndBackup() async throws {
        let directory = try TemporaryDirectory("migration")
        let store = try Store(path: directory.file("state.db"), keys: testKeys)
        try await fill(store, migration: nil)
        try store.close()
        let reopened = try Store(path: directory.file("state.db"), keys: testKeys)
        let follower = Store()
        try follower.restore(store.snapshotBytes().bytes)
        for snapshot in [store.snapshot, reopened.snapshot, follower.snapshot, try backup(of: store).snapshot] {
            #expect(reasons(snapshot) == [.exited, .exited])
            #expect(snapshot.digest == store.digest && snapshot.digestOfRows == store.digest)
        }
        try reopened.close()
    }

    /// Managers of the last release convert nothing, and must have the same digest.
    @Test func conversionLeavesTheBytesOfRows() async throws {
        let (converting, plain) = (Store(), Store())
        try await fill(converting, migration: nil)
        try await fill(plain, migration: Migration.latest)
        #expect(reasons(plain.snapshot) == [nil, nil] && reasons(converting.snapshot) == [.exited, .exited])
        #expect(converting.snapshot.table(ClusterTask.self).hash == plain.snapshot.table(ClusterTask.self).hash)
    }

    @Test func rewrittenRowsStayConvertedAfterTheStepsAreCommitted() async throws {
        let store = Store()
        try await fill(store, migration: nil)
        var counts: [Int] = []
        for _ in 0..<3 {
            let written = try await store.update(through: LocalProposer(store), at: start + .seconds(5)) {
                $0.rewriteConvertedRows(limit: 1)
                return $0.count
            }
            counts.append(written.value)
        }
        #expect(counts == [1, 1, 0])
        try await store.update(through: LocalProposer(store), at: start) {
            try $0.put(Self.cluster(migration: Migration.latest))
        }
        let restored = try backup(of: store).snapshot
        #expect(restored.pendingMigrations.isEmpty && reasons(restored) == [.exited, .exited])
        #expect(restored.table(ClusterTask.self).rows.allSatisfy { $0.row.taskRecord != nil })
        #expect(restored.all(ClusterTask.self).map(\.updatedAt) == [start, start])
    }

    @Test func stateThatANewerVersionHasConvertedIsRefused() async throws {
        let store = Store()
        try await fill(store, migration: Migration.latest + 1)
        let error = #expect(throws: StoreError.self) { try backup(of: store) }
        #expect(error?.message.contains("made by a newer version") == true)
    }
}
