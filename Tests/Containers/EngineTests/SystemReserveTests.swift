import Testing

@testable import Engine

@Suite struct SystemReserveTests {
    /// In MiB.
    @Test(
        arguments: [
            (1_000, nil, 616), (400, nil, 200), (100_000, nil, 97_952), (1_000, 100, 900), (1_000, 0, nil),
            (1_000, 2_000, nil),
        ] as [(Int64, Int64?, Int64?)])
    func containersGetTheMemoryThatIsNotKeptBack(total: Int64, reserved: Int64?, left: Int64?) {
        let reserve = SystemReserve(ofMemory: total << 20, reserving: reserved.map { $0 << 20 })
        #expect(reserve.containerMemory == left.map { $0 << 20 })
    }
}
