import Testing

@testable import Daemon

struct DiskWatchTests {
    /// Sizes in MiB.
    @Test(arguments: [
        (0, 160, true), (400, 10_000, true), (600, 10_000, false), (2_000, 900_000, true), (3_000, 900_000, false),
    ])
    func aDiskIsNearlyFullBelowFivePercentAndTwoGiB(free: Int, total: Int, isFull: Bool) {
        #expect(DiskWatch.isNearlyFull(free: UInt64(free) << 20, of: UInt64(total) << 20) == isFull)
    }
}
