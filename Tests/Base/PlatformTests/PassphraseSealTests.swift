import Testing

@testable import Platform

@Suite struct PassphraseSealTests {
    private static let passphrase = [UInt8]("correct horse".utf8)
    private static let block = PassphraseSeal.blockBytes
    private static let record = block + RecordCipher.overhead

    private static func seal(_ plain: [UInt8], pieces size: Int = 100_000) throws -> [UInt8] {
        let sealer = try PassphraseSealer(passphrase: passphrase, cost: 4)
        var sealed = sealer.head
        for start in stride(from: 0, to: plain.count, by: size) {
            sealed += sealer.seal(Array(plain[start..<min(start + size, plain.count)]))
        }
        return sealed + sealer.finish()
    }

    private static func open(
        _ sealed: [UInt8], passphrase: [UInt8] = Self.passphrase, pieces size: Int = 100_000
    ) throws -> [UInt8] {
        let head = Array(sealed.prefix(PassphraseSeal.headBytes))
        let opener = PassphraseOpener(try PassphraseSeal.key(for: head, passphrase: passphrase))
        var plain: [UInt8] = []
        for start in stride(from: head.count, to: sealed.count, by: size) {
            plain += try opener.open(Array(sealed[start..<min(start + size, sealed.count)]))
        }
        return plain + (try opener.finish())
    }

    @Test(arguments: [0, 1, block - 1, block, block + 1, 2 * block, 300_000], [7_001, 1 << 20])
    func opensWhatWasSealed(length: Int, pieces: Int) throws {
        let plain = randomBytes(length)
        let sealed = try Self.seal(plain, pieces: pieces)
        #expect(PassphraseSeal.begins(sealed))
        #expect(try Self.open(sealed, pieces: pieces) == plain)
        #expect(try Self.seal(plain) != sealed)
    }

    @Test func aWrongPassphraseIsToldFromADamagedFile() throws {
        let sealed = try Self.seal([1, 2, 3])
        #expect(try Self.open(sealed) == [1, 2, 3])
        #expect(throws: PassphraseSeal.Failure.wrongPassphrase) {
            try Self.open(sealed, passphrase: [UInt8]("correct hors".utf8))
        }
        for index in sealed.indices {
            var changed = sealed
            changed[index] ^= 1
            #expect(throws: PassphraseSeal.Failure.damaged) { try Self.open(changed) }
            #expect(throws: PassphraseSeal.Failure.damaged) { try Self.open(Array(sealed[..<index])) }
        }
        #expect(throws: PassphraseSeal.Failure.damaged) { try Self.open(sealed + [0]) }
    }

    @Test func blocksThatMovedOrAreMissingAreFound() throws {
        let sealed = try Self.seal(randomBytes(3 * Self.block))
        let head = Array(sealed.prefix(PassphraseSeal.headBytes))
        let blocks = (0..<3).map { Array(sealed[(head.count + $0 * Self.record)...].prefix(Self.record)) }
        #expect(try Self.open(head + blocks[0] + blocks[1] + blocks[2]).count == 3 * Self.block)
        for order in [[0, 1], [0, 2], [1, 0, 2], [0, 1, 1, 2], [0, 1, 2, 2], [2], []] {
            #expect(throws: PassphraseSeal.Failure.damaged, "\(order)") {
                try Self.open(head + order.flatMap { blocks[$0] })
            }
        }
    }

    @Test func aNewerFormatAndAnUnreasonableCostAreRefused() throws {
        let sealed = try Self.seal([])
        func open(_ index: Int, _ byte: UInt8) throws -> [UInt8] {
            var writer = ByteWriter()
            var head = Array(sealed.prefix(PassphraseSeal.headBytes - 4))
            head[index] = byte
            writer.raw(head)
            writer.integer(CRC32C.checksum(head))
            return try Self.open(writer.bytes + sealed[PassphraseSeal.headBytes...])
        }
        #expect(throws: PassphraseSeal.Failure.unknownVersion(9)) { try open(8, 9) }
        #expect(throws: PassphraseSeal.Failure.damaged) { try open(12, 40) }
        #expect(throws: PassphraseSeal.Failure.damaged) { try open(12, 0) }
    }

    /// Made by another implementation: salt 0…31, cost 4.
    @Test func opensAGoldenFile() throws {
        let head =
            "4d52544c504153530100000004000000000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f"
            + "491f971a3802acca9a3eb2102dae4e38bb50c3721b3020e5a506ea27e80e5f5b3507b207"
        let block = "00000000000000000100000065dbd73b5af370860f5600172e485d4d77552b0e12b2e5"
        let sealed = try #require(Digest.bytes(hex: head + block))
        #expect(try Self.open(sealed) == [UInt8]("martlet".utf8))
    }
}
