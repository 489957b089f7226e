import TestSupport
import Testing

@testable import Platform

struct TimeZoneRulesTests {
    private func offset(_ zone: String, _ time: String) throws -> Int64 {
        try TimeZoneRules.named(zone).offset(at: try #require(Timestamp(time)).seconds)
    }

    @Test func offsetsAreThoseOfTheDatabase() throws {
        #expect(try offset("Europe/Berlin", "2026-01-15T12:00:00Z") == 3_600)
        #expect(try offset("Europe/Berlin", "2026-07-15T12:00:00Z") == 7_200)
        #expect(try offset("Europe/Berlin", "2026-10-25T00:59:59Z") == 7_200)
        #expect(try offset("Europe/Berlin", "2026-10-25T01:00:00Z") == 3_600)
        #expect(try offset("America/St_Johns", "2026-01-15T12:00:00Z") == -12_600)
        #expect(try offset("Asia/Tokyo", "2050-01-15T12:00:00Z") == 32_400)
        #expect(try offset("UTC", "2026-01-15T12:00:00Z") == 0)
    }

    /// The database lists changes up to 2037; the rules go on.
    @Test(arguments: [2038, 2040, 2051, 2090]) func summerTimeGoesOnAfterTheEndOfTheDatabase(year: Int) throws {
        #expect(try offset("Europe/Berlin", "\(year)-01-15T12:00:00Z") == 3_600)
        #expect(try offset("Europe/Berlin", "\(year)-07-15T12:00:00Z") == 7_200)
        #expect(try offset("Europe/Berlin", "\(year)-04-05T12:00:00Z") == 7_200)
        #expect(try offset("Europe/Berlin", "\(year)-11-02T12:00:00Z") == 3_600)
    }

    @Test(arguments: ["", "Europe/Nowhere", "../../../etc/passwd", "/etc/passwd", "Europe", "a\0b"])
    func otherNamesAreRefused(name: String) {
        #expect(throws: TimeZoneRules.Failure.unknown(name)) { try TimeZoneRules.named(name) }
    }

    @Test func damagedFilesAreRefusedOrRead() throws {
        let bytes = try Files.read("/usr/share/zoneinfo/Europe/Berlin")
        for length in stride(from: 0, to: bytes.count - 100, by: 7) {
            #expect(throws: TimeZoneRules.Failure.self) { try TimeZoneRules(parsing: Array(bytes.prefix(length))) }
        }
        var random = Seeded(1)
        var accepted = 0
        for _ in 0..<2_000 {
            var damaged = bytes
            damaged[Int.random(in: 0..<damaged.count, using: &random)] = .random(in: 0...255, using: &random)
            if (try? TimeZoneRules(parsing: damaged).offset(at: 1_800_000_000)) != nil { accepted += 1 }
        }
        #expect(accepted > 0)
    }
}
