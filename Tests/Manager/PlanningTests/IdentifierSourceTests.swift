import Planning
import Platform
import Testing

struct IdentifierSourceTests {
    /// One of 280 random names would be one.
    @Test func noTaskGetsANumberAsItsHostName() {
        let names = (0..<5_000).map { _ in Digest.hex(Digest.sha256(Array(RandomIdentifiers().next().utf8)).prefix(6)) }
        #expect(names.compactMap { UInt64($0) }.isEmpty)
    }
}
