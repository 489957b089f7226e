import Testing

@testable import Engine

@Suite(.timeLimit(.minutes(15))) struct DiskSpaceTests {
    @Test func theReserveIsAShareOfASmallDiskAndFixedOnALargeOne() {
        #expect(NodeEngine.missingSpace(free: 100, of: 1000) == 50)
        #expect(NodeEngine.missingSpace(free: 150, of: 1000) == 0)
        #expect(NodeEngine.missingSpace(free: 9 << 30, of: 1 << 40) == 1 << 30)
    }
}
