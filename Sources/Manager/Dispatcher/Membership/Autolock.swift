import HTTP
package import Model

/// Whether managers lock themselves, and by which key: a part of the cluster's secrets that follows from its specification.
package enum Autolock {
    /// Creates, replaces or removes the unlock key.
    ///
    /// - Parameter offered: the key that the caller has chosen, in case a new one is needed.
    /// - Throws: `HTTPError` 400 for a rotation without autolock, and for an offer that is no unlock key.
    package static func apply(
        _ spec: ClusterSpec, isRotating: Bool, offered: String? = nil, to secrets: inout ClusterSecrets
    ) throws {
        guard spec.encryptionConfig?.autoLockManagers == true else {
            guard !isRotating else {
                throw HTTPError(.badRequest, "the unlock key cannot be rotated because autolock is off")
            }
            secrets.unlockKey = nil
            secrets.isUnlockKeyUnread = nil
            return
        }
        guard isRotating || secrets.unlockKey == nil else { return }
        guard let key = offered.map({ UnlockKey($0) }) ?? UnlockKey.random() else {
            throw HTTPError(
                .badRequest, "the header \(UnlockKey.field) must be SWMKEY-1- and 32 bytes in Base64")
        }
        secrets.unlockKey = key.text
        secrets.isUnlockKeyUnread = offered == nil ? true : nil
    }
}
