import Platform
import TestSupport
import Testing

@testable import Doctor

@Suite(.timeLimit(.minutes(15))) struct HostProbeTests {
    @Test func checkWithoutAWriteLeavesTheFileUnchanged() throws {
        let directory = try TemporaryDirectory()
        let (path, time) = (directory.path, SystemTime())
        let read = DiskReading.check(path, isWriting: false, time: time)
        #expect(read.failure == nil && read.writeTime == nil && read.space != nil)
        #expect(try Files.size(path + "/disk-check") == 0)
        for _ in 0..<2 { #expect(DiskReading.check(path, isWriting: true, time: time).writeTime != nil) }
        #expect(try Files.size(directory.path + "/disk-check") == 4096)
    }

    @Test func failedWriteIsTriedAgainInTheNextCheck() async throws {
        let directory = try TemporaryDirectory()
        let probe = HostProbe(directory: directory.path + "/data", cgroup: "/none", time: SystemTime())
        let first = await probe.read(within: .seconds(600))
        #expect(first.disk.failure != nil && first.hostMemory != nil && first.containerMemory == nil)
        try Files.createDirectories(directory.path + "/data")
        let second = await probe.read(within: .seconds(600))
        #expect(second.disk.failure == nil && second.disk.writeTime != nil && !second.isDiskHanging)
        #expect(try Files.list(directory.path + "/data") == ["disk-check"])
    }
}
