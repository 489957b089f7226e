/// A stream of bytes sealed with a passphrase: scrypt makes the key, AES-256-GCM seals blocks that are numbered.
///
///     magic 8, version u32, cost u32, salt (32), proof of the passphrase (32), CRC32C u32
///     blocks of 64 KB, each a sealed record whose context is its number u64 and whether it is the last u8
///
/// Integers are little endian. A block that is changed, moved, or missing is found, also at the end.
public enum PassphraseSeal {
    /// Why sealed bytes could not be opened.
    public enum Failure: Error, Sendable, Hashable, CustomStringConvertible {
        case wrongPassphrase
        /// Changed, or cut short.
        case damaged
        /// Written by a newer version.
        case unknownVersion(UInt32)
        /// There are not so many bytes of memory for the key to be made in.
        case outOfMemory(Int)

        public var description: String {
            switch self {
            case .wrongPassphrase: "the passphrase is wrong"
            case .damaged: "the encrypted file is corrupt or incomplete"
            case .unknownVersion(let version):
                "the file is encrypted in format \(version), this version reads \(PassphraseSeal.version)"
            case .outOfMemory(let bytes): "there is not enough memory for the passphrase: it takes \(bytes >> 20) MB"
            }
        }
    }

    /// The length of what comes before the blocks.
    public static let headBytes = 84
    /// scrypt's N is 2 to this power, which takes 128 MB: what OWASP advises for passwords.
    public static let defaultCost = 17

    static let magic = [UInt8]("MRTLPASS".utf8)
    static let version: UInt32 = 1
    static let blockBytes = 64 << 10
    /// A head with a higher cost could take all memory: 1 GB is enough.
    static let costs = 1...20

    /// Whether this is how sealed bytes begin.
    public static func begins(_ bytes: [UInt8]) -> Bool { bytes.starts(with: magic) }

    /// The key that opens what follows a head.
    ///
    /// - Throws: `.wrongPassphrase` only if the head is as it was written.
    public static func key(for head: [UInt8], passphrase: [UInt8]) throws(Failure) -> PassphraseKey {
        let content = head.dropLast(4)
        guard head.count == headBytes, begins(head), CRC32C.checksum(content) == integer(head, at: headBytes - 4) else {
            throw .damaged
        }
        let found = integer(head, at: 8)
        guard found == version else { throw .unknownVersion(found) }
        guard let cost = Int(exactly: integer(head, at: 12)), costs.contains(cost) else { throw .damaged }
        let key = try PassphraseKey(passphrase, salt: Array(head[16..<48]), cost: cost)
        guard Digest.constantTimeEqual(key.proof, Array(head[48..<80])) else { throw .wrongPassphrase }
        return key
    }

    /// What a block is bound to.
    static func context(_ number: UInt64, isLast: Bool) -> [UInt8] {
        var writer = ByteWriter(reserving: 9)
        writer.integer(number)
        writer.integer(UInt8(isLast ? 1 : 0))
        return writer.bytes
    }

    private static func integer(_ bytes: [UInt8], at index: Int) -> UInt32 {
        bytes[index..<index + 4].reversed().reduce(0) { $0 << 8 | UInt32($1) }
    }
}

/// The key of one sealed stream.
public struct PassphraseKey: Sendable {
    let secret: [UInt8]
    /// Shows that a passphrase is right, and nothing about it that the blocks do not.
    let proof: [UInt8]

    init(_ passphrase: [UInt8], salt: [UInt8], cost: Int) throws(PassphraseSeal.Failure) {
        guard let stretched = Digest.scrypt(passphrase, salt: salt, cost: cost) else {
            throw .outOfMemory(1024 << cost)
        }
        secret = HKDF.sha256(secret: stretched, info: [UInt8]("martlet passphrase: blocks".utf8))
        proof = HKDF.sha256(secret: stretched, info: [UInt8]("martlet passphrase: proof".utf8))
    }
}

/// Seals bytes that come piece by piece. Used by one thread at a time.
public final class PassphraseSealer {
    /// What comes before all that `seal` returns.
    public let head: [UInt8]
    // A salt of its own gives each stream a key of its own, so that block numbers can be nonces.
    private let cipher: RecordCipher
    private var pending: [UInt8] = []
    private var number: UInt64 = 0

    /// Takes a third of a second with the default cost.
    public init(passphrase: [UInt8], cost: Int = PassphraseSeal.defaultCost) throws(PassphraseSeal.Failure) {
        precondition(PassphraseSeal.costs.contains(cost), "a cost of \(cost)")
        let salt = randomBytes(32)
        let key = try PassphraseKey(passphrase, salt: salt, cost: cost)
        var writer = ByteWriter(reserving: PassphraseSeal.headBytes)
        writer.raw(PassphraseSeal.magic)
        writer.integer(PassphraseSeal.version)
        writer.integer(UInt32(cost))
        writer.raw(salt)
        writer.raw(key.proof)
        writer.integer(CRC32C.checksum(writer.bytes))
        head = writer.bytes
        cipher = RecordCipher(key: key.secret)
    }

    /// The blocks that are full, which may be none.
    public func seal(_ piece: [UInt8]) -> [UInt8] {
        pending += piece
        var sealed: [UInt8] = []
        var start = 0
        // A full one stays until more comes: it may be the last.
        while pending.count - start > PassphraseSeal.blockBytes {
            let end = start + PassphraseSeal.blockBytes
            sealed += record(Array(pending[start..<end]), isLast: false)
            start = end
        }
        pending.removeFirst(start)
        return sealed
    }

    /// The last block. Without it, nothing opens to its end.
    public func finish() -> [UInt8] {
        defer { pending = [] }
        return record(pending, isLast: true)
    }

    private func record(_ block: [UInt8], isLast: Bool) -> [UInt8] {
        defer { number += 1 }
        let context = PassphraseSeal.context(number, isLast: isLast)
        let nonce = context + [UInt8](repeating: 0, count: RecordCipher.nonceBytes - context.count)
        return cipher.seal(block, nonce: nonce, context: context)
    }
}

/// Opens sealed bytes that come piece by piece. Used by one thread at a time.
public final class PassphraseOpener {
    private static let recordBytes = PassphraseSeal.blockBytes + RecordCipher.overhead

    private let cipher: RecordCipher
    private var pending: [UInt8] = []
    private var number: UInt64 = 0

    public init(_ key: PassphraseKey) { cipher = RecordCipher(key: key.secret) }

    /// The content of the blocks that are there, which may be none. Only `finish` tells whether it is all.
    public func open(_ piece: [UInt8]) throws(PassphraseSeal.Failure) -> [UInt8] {
        pending += piece
        var plain: [UInt8] = []
        var start = 0
        while pending.count - start > Self.recordBytes {
            plain += try content(pending[start..<start + Self.recordBytes], isLast: false)
            start += Self.recordBytes
        }
        pending.removeFirst(start)
        return plain
    }

    /// The content of the last block.
    public func finish() throws(PassphraseSeal.Failure) -> [UInt8] { try content(pending[...], isLast: true) }

    private func content(_ record: ArraySlice<UInt8>, isLast: Bool) throws(PassphraseSeal.Failure) -> [UInt8] {
        guard let plain = cipher.open(record, context: PassphraseSeal.context(number, isLast: isLast)) else {
            throw .damaged
        }
        number += 1
        return plain
    }
}
