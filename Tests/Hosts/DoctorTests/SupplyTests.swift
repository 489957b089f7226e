import TestSupport
import Testing

@testable import Doctor

struct SupplyTests {
    private static let meminfo = "MemTotal:        2000 kB\nMemFree:          100 kB\nMemAvailable:     500 kB\n"
    private static let loadavg = "0.52 0.40 0.31 2/640 12345\n"
    private static let version1 = "rss 1\nactive_file 0\ninactive_file 0\ntotal_rss 300\ntotal_shmem 100\n"
    private static let version2 = "anon 300\nshmem 100\ninactive_file 200\nactive_file 250\nslab_reclaimable 50\n"

    @Test func hostFiguresAreRead() {
        #expect(Supply(meminfo: Self.meminfo) == Supply(free: 500 << 10, total: 2000 << 10))
        #expect(Supply(loadavg: Self.loadavg, limit: 1_000) == Supply(free: 360, total: 1_000))
    }

    @Test func cachesOfAControlGroupCountAsFree() {
        #expect(Supply(memoryStat: Self.version1, usage: 1_000, limit: 1_000)?.free == 600)
        #expect(Supply(memoryStat: Self.version2, usage: 1_000, limit: 1_000)?.free == 500)
        #expect(Supply(memoryStat: "", usage: 1_000, limit: 1_000) == nil)
    }

    @Test func corruptFilesGiveFiguresWithinBounds() async throws {
        let samples = [Self.meminfo, Self.loadavg, Self.version1, Self.version2].map { Array($0.utf8) }
        try await Mutator(samples, spice: [Array("18446744073709551615".utf8)], seed: 1).feed { bytes, _ in
            let text = String(decoding: bytes, as: UTF8.self)
            let supplies = [
                Supply(meminfo: text), Supply(loadavg: text, limit: 1_000),
                Supply(memoryStat: text, usage: 1_000, limit: 1_000),
            ].compactMap(\.self)
            #expect(supplies.allSatisfy { $0.free <= $0.total })
            return !supplies.isEmpty
        }
    }
}
