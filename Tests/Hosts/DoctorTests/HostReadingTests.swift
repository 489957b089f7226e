import Glibc
import Model
import Platform
import Testing

@testable import Doctor

struct HostReadingTests {
    private static let empty = Supply(free: 0, total: 100_000)

    private func reading(_ change: (inout HostReading) -> Void = { _ in }) -> HostReading {
        var reading = HostReading(directory: "/data", disk: DiskReading())
        change(&reading)
        return reading
    }

    private func kinds(_ change: (inout HostReading) -> Void) -> [NodeCondition.Kind] {
        reading(change).faults().map(\.kind)
    }

    /// The number of conditions after each reading.
    private func counts(_ readings: [HostReading]) -> [Int] {
        var tracker = ConditionTracker()
        return readings.map {
            tracker.note($0)
            return tracker.conditions.count
        }
    }

    /// Sizes in MiB.
    @Test(arguments: [
        (0, 160, true), (400, 10_000, true), (600, 10_000, false), (2_000, 900_000, true), (3_000, 900_000, false),
    ])
    func diskIsFullBelowFivePercentAndTwoGiB(free: Int, total: Int, isFull: Bool) {
        let found = kinds { $0.disk.space = Supply(free: UInt64(free) << 20, total: UInt64(total) << 20) }
        #expect(found == (isFull ? [.diskFull] : []))
    }

    @Test func eachExhaustedResourceIsOneFault() {
        #expect(kinds { $0.disk.inodes = Self.empty } == [.noInodes])
        #expect(kinds { $0.disk = DiskReading(space: Self.empty, inodes: Self.empty) } == [.diskFull])
        #expect(kinds { $0.hostMemory = Self.empty } == [.memoryPressure])
        #expect(kinds { $0.containerMemory = Self.empty } == [.memoryPressure])
        #expect(kinds { $0.hostProcesses = Self.empty } == [.noProcesses])
        #expect(kinds { $0.containerProcesses = Self.empty } == [.noProcesses])
        #expect(kinds { $0.connections = Self.empty } == [.connectionTableFull])
    }

    @Test func fileSystemWithoutAnInodeLimitHasNoFault() {
        #expect(kinds { $0.disk.inodes = Supply(free: 0, total: 0) }.isEmpty)
    }

    @Test func onlyErrorsOfTheDiskAreFaults() {
        let failure = { (errno: Int32) in SystemError(errno: errno, call: "open") }
        #expect(kinds { $0.disk.failure = failure(EROFS) } == [.diskReadOnly])
        #expect(kinds { $0.disk.failure = failure(EDQUOT) } == [.diskFull])
        #expect(kinds { $0.disk = DiskReading(inodes: Self.empty, failure: failure(ENOSPC)) } == [.noInodes])
        #expect(kinds { $0.disk.failure = failure(EMFILE) }.isEmpty)
    }

    @Test func shortPeaksAndShortRecoveriesChangeNoCondition() {
        let (good, bad) = (reading(), reading { $0.hostMemory = Supply(free: 0, total: 1 << 30) })
        #expect(counts([bad, bad, good, bad, bad, bad]) == [0, 0, 0, 0, 0, 1])
        #expect(counts([bad, bad, bad, good, good, bad, good, good, good, bad]) == [0, 0, 1, 1, 1, 1, 1, 1, 0, 0])
    }

    @Test func hangingDiskIsAConditionAtOnce() {
        #expect(counts([reading(), reading { $0.isDiskHanging = true }]) == [0, 1])
    }

    @Test func fullDiskBeginsAtOnceAndEndsOnlyWellAboveItsThreshold() {
        let free: [UInt64] = [60, 49, 60, 60, 60, 75, 75, 75, 60]
        let readings = free.map { free in reading { $0.disk.space = Supply(free: free, total: 1_000) } }
        #expect(counts(readings) == [0, 1, 1, 1, 1, 1, 1, 0, 0])
    }

    @Test func doctorShowsAFaultOnceAndWarnsBeforeIt() {
        func findings(_ disk: DiskReading) -> [String] {
            let ports = NodeReport.Ports(cluster: 1, dataPath: 2, wireGuard: 3)
            var report = NodeReport(name: "n1", version: "", system: "", ports: ports, addresses: [])
            report.record(HostReading(directory: "/data", disk: disk))
            return report.findings.map { "\($0.severity.rawValue): \($0.problem)" }
        }
        let full = DiskReading(space: Self.empty, failure: SystemError(errno: ENOSPC, call: "write"))
        #expect(findings(full) == ["error: the disk of /data is full or nearly full"])
        let low = DiskReading(space: Supply(free: 8 << 30, total: 100 << 30))
        #expect(findings(low) == ["warning: the disk of /data has only 8192 MiB free"])
        let missing = DiskReading(failure: SystemError(errno: ENOENT, call: "open"))
        #expect(findings(missing).map { $0.hasPrefix("error: cannot write to /data") } == [true])
    }
}
