package import Model
import Platform

/// Hashes and checks passwords with scrypt, one at a time, because each takes 128 MB and a third of a second.
package struct PasswordHasher: Sendable {
    /// In characters. NIST SP 800-63B asks for no other rules.
    package static let lengths = 10...256

    private static let saltBytes = 16

    private let cost: Int
    private let turn = Gate(width: 1)

    /// - Parameter cost: scrypt's N for new passwords is 2 to this power.
    package init(cost: Int) { self.cost = cost }

    /// The stored form of a new password.
    package func hash(_ password: String) async throws -> User.Password {
        let salt = randomBytes(Self.saltBytes)
        return User.Password(cost: cost, salt: salt, hash: try await digest(password, salt: salt, cost: cost))
    }

    /// Whether the password is right. It takes as long without a stored one, so that the time does not tell which users exist.
    package func verify(_ password: String, against stored: User.Password?) async throws -> Bool {
        let found = try await digest(password, salt: stored?.salt.bytes ?? [0], cost: stored?.cost ?? cost)
        return Digest.constantTimeEqual(found, stored?.hash.bytes ?? [])
    }

    private func digest(_ password: String, salt: [UInt8], cost: Int) async throws -> [UInt8] {
        await turn.enter()
        defer { turn.leave() }
        return try await runOnThread(named: "password") {
            guard let digest = Digest.scrypt(Array(password.utf8), salt: salt, cost: cost) else {
                throw PassphraseSeal.Failure.outOfMemory(1024 << cost)
            }
            return digest
        }
    }
}
