import Testing

@testable import Registry

@Suite(.timeLimit(.minutes(15))) struct DiskReserveTests {
    @Test func theReserveIsAShareOfASmallDiskAndFixedOnALargeOne() {
        #expect(DiskReserve.missingSpace(free: 100, of: 1000) == 50)
        #expect(DiskReserve.missingSpace(free: 150, of: 1000) == 0)
        #expect(DiskReserve.missingSpace(free: 9 << 30, of: 1 << 40) == 1 << 30)
    }
}
