import APIClient
import COpenSSL
import Platform

/// A public key of a provider, from its JSON Web Key Set (RFC 7517), for one algorithm of RFC 7518.
struct WebKey {
    /// The asymmetric algorithms that are accepted. `none` and those with a shared secret are not.
    enum Algorithm: String, CaseIterable {
        case rs256 = "RS256"
        case rs384 = "RS384"
        case rs512 = "RS512"
        case es256 = "ES256"
    }

    /// 2,048 to 8,192 bits (RFC 7518, 3.3).
    private static let modulusBytes = 256...1024
    private static let coordinateBytes = 32
    /// The algorithm identifiers of RSA and of P-256, in DER (RFC 3279, RFC 5480).
    private static let rsa = Digest.bytes(hex: "300d06092a864886f70d0101010500") ?? []
    private static let p256 = Digest.bytes(hex: "301306072a8648ce3d020106082a8648ce3d030107") ?? []

    private let algorithm: Algorithm
    /// A SubjectPublicKeyInfo in DER.
    private let encoded: [UInt8]

    /// Nil if the key is not meant for signatures with this algorithm.
    init?(_ key: JSONValue, for algorithm: Algorithm) {
        guard key["use"]?.text ?? "sig" == "sig", key["alg"]?.text ?? algorithm.rawValue == algorithm.rawValue else {
            return nil
        }
        let member = { (name: String) in key[name]?.text.flatMap(Base64URL.bytes) ?? [] }
        let content: [UInt8]
        if algorithm == .es256 {
            guard key["kty"]?.text == "EC", key["crv"]?.text == "P-256", member("x").count == Self.coordinateBytes,
                member("y").count == Self.coordinateBytes
            else { return nil }
            content = Self.p256 + Self.der(0x03, [0, 4] + member("x") + member("y"))
        } else {
            guard key["kty"]?.text == "RSA", Self.modulusBytes.contains(member("n").drop { $0 == 0 }.count),
                member("e").count <= 8
            else { return nil }
            content = Self.rsa + Self.der(0x03, [0] + Self.pair(member("n")[...], member("e")[...]))
        }
        self.algorithm = algorithm
        encoded = Self.der(0x30, content)
    }

    /// Whether the holder of this key has made the signature of the message.
    func verifies(_ signature: [UInt8], of message: [UInt8]) -> Bool {
        let key = encoded.withUnsafeBufferPointer { buffer in
            var start = buffer.baseAddress
            return d2i_PUBKEY(nil, &start, buffer.count)
        }
        let context = EVP_MD_CTX_new()
        defer {
            EVP_MD_CTX_free(context)
            EVP_PKEY_free(key)
            ERR_clear_error()
        }
        guard key != nil, algorithm != .es256 || signature.count == 2 * Self.coordinateBytes else { return false }
        let plain =
            algorithm == .es256
            ? Self.pair(signature.prefix(Self.coordinateBytes), signature.suffix(Self.coordinateBytes)) : signature
        let digest = algorithm == .rs512 ? EVP_sha512() : algorithm == .rs384 ? EVP_sha384() : EVP_sha256()
        return EVP_DigestVerifyInit(context, nil, digest, nil, key) == 1
            && EVP_DigestVerify(context, plain, plain.count, message, message.count) == 1
    }

    /// A DER sequence of two positive integers.
    private static func pair(_ first: ArraySlice<UInt8>, _ second: ArraySlice<UInt8>) -> [UInt8] {
        let integers = [first, second].flatMap { number in
            let digits = Array(number.drop { $0 == 0 })
            return der(0x02, digits.first ?? 0x80 < 0x80 ? digits : [0] + digits)
        }
        return der(0x30, integers)
    }

    private static func der(_ tag: UInt8, _ content: [UInt8]) -> [UInt8] {
        let digits = withUnsafeBytes(of: content.count.bigEndian) { Array($0.drop { $0 == 0 }) }
        return [tag] + (content.count < 0x80 ? [UInt8(content.count)] : [0x80 | UInt8(digits.count)] + digits) + content
    }
}
