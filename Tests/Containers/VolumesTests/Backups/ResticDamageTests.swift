import Model
import Platform
import TestSupport
import Testing

@testable import Volumes

@Suite(.enabled(if: Probe.hasProgram("restic"), "needs restic")) struct ResticDamageTests {
    /// A repository with one snapshot, and its ID.
    private func repository() async throws -> (TestRepository, String) {
        let test = try await TestRepository()
        try await test.restic.save(randomBytes(20_000), as: "file", tags: [])
        return (test, try #require(try await test.restic.snapshots().first).id)
    }

    @Test func corruptSnapshotIsListedAsUnreadableAndItsListingIsDamage() async throws {
        let (test, id) = try await repository()
        try await test.shell("chmod u+w target/volumes/snapshots/*; truncate -s 100 target/volumes/snapshots/*")
        var restic = test.restic
        restic.usesCache = false
        let listed = try await restic.snapshots()
        #expect(listed.map { id.hasPrefix($0.id) && $0.has(BackupTag.unreadable) } == [true])
        let error = await #expect(throws: (any Error).self) { _ = try await restic.file("file", in: id) }
        #expect(error?.isDamagedBackup == true)
    }

    @Test func removalThatFindsAPackMissingReportsDamage() async throws {
        let (test, _) = try await repository()
        try await test.shell("find target/volumes/data -type f -size +10k -delete")
        let error = await #expect(throws: (any Error).self) { try await test.restic.remove([]) }
        #expect(error?.isDamagedBackup == true)
    }
}
