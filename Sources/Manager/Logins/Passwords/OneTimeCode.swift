import COpenSSL
package import Platform

/// The codes of authenticator apps: six digits, a new one every 30 seconds (RFC 6238 with HMAC-SHA1).
package enum OneTimeCode {
    /// The length of a key in bytes (RFC 4226, 4).
    package static let keyBytes = 20

    private static let stepSeconds: Int64 = 30

    /// The time step whose code this is; nil if it is wrong or used. The steps before and after the present one count too.
    ///
    /// - Parameter last: the step of the last code that was accepted.
    package static func step(of code: String, key: [UInt8], at now: Timestamp, after last: Int64 = 0) -> Int64? {
        let (given, present) = (code.utf8.filter(\.isDigit), now.seconds / stepSeconds)
        return (present - 1...present + 1).first { step in
            step > last && Digest.constantTimeEqual(given, Array(self.code(key: key, step: step).utf8))
        }
    }

    /// The code of a time step (RFC 4226, 5.3).
    package static func code(key: [UInt8], step: Int64) -> String {
        let counter = withUnsafeBytes(of: step.bigEndian, Array.init)
        var sum = [UInt8](repeating: 0, count: Int(SHA_DIGEST_LENGTH))
        precondition(
            HMAC(EVP_sha1(), key, Int32(key.count), counter, counter.count, &sum, nil) != nil, "HMAC-SHA1 failed")
        let offset = Int(sum[sum.count - 1] & 0xF)
        let number = sum[offset..<offset + 4].reduce(0) { $0 << 8 | Int($1) } & 0x7FFF_FFFF
        return String("\(number % 1_000_000 + 1_000_000)".dropFirst())
    }
}
