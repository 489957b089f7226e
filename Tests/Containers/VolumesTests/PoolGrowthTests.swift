import Testing

@testable import Volumes

@Suite struct PoolGrowthTests {
    /// All numbers are MiB, and the pool has 1024.
    private func size(free: Int64, unallocated: Int64? = nil, spare: Int64, reserved: Int64 = 0, coming: Int64 = 0)
        -> Int64?
    {
        PoolGrowth(total: 1_024 << 20, free: free << 20, unallocated: (unallocated ?? free) << 20, spare: spare << 20)
            .size(toHold: reserved << 20, adding: coming << 20).map { $0 >> 20 }
    }

    @Test func poolGrowsWhenLittleIsFree() {
        #expect(size(free: 300, spare: 9_000) == nil)
        #expect(size(free: 200, spare: 9_000) == 1_336)
    }

    @Test func marginIsLimitedToWhatTheDiskHas() {
        #expect(size(free: 0, spare: 100) == 1_124)
        #expect(size(free: 0, spare: 10) == nil)
        #expect(size(free: 200, spare: 0, coming: 150) == nil)
    }

    @Test func reservationsAndKnownWritesAreAskedForEvenIfTheDiskLacksThem() {
        #expect(size(free: 900, spare: 0, reserved: 2_000) == 2_512)
        #expect(size(free: 200, spare: 0, coming: 500) == 1_324)
    }

    @Test func refusedAllocationGrowsThePoolByAtMostHalfOfTheDisk() {
        #expect(size(free: 900, unallocated: 1, spare: 50_000) == 5_120)
        #expect(size(free: 900, unallocated: 1, spare: 2_900) == 2_024)
        #expect(size(free: 900, unallocated: 1, spare: 800) == nil)
    }
}
