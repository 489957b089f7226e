import Channels
import ControlAPI
import Dispatcher
import Model
import Platform
import Store

/// Generates the signing keys when the first task needs a token, rotates them, and gives the current one to the dispatcher.
struct IdentityKeyLoop: Sendable {
    /// The longest wait for the time of day, because the clock may be set.
    private static let longestWait: Duration = .seconds(60)

    let api: ClusterAPI
    let dispatcher: Dispatcher

    @Sendable func run() async {
        var inUse: [String] = []
        let loop = ControlLoop(to: "rotate the identity keys", on: api.clock, wokenBy: dispatcher.identityDemand)
        await loop.run(watching: [IdentityIssuer.self, ProxyConfiguration.self], in: api.store) {
            let isNeeded = await dispatcher.needsIdentitySigner
            guard api.snapshot.identityIssuer != nil || isNeeded else { return nil }
            try await api.maintainIdentityKeys()
            let snapshot = api.snapshot
            guard let record = snapshot.identityIssuer, let key = record.signingKey else { return nil }
            let issuer = snapshot.identityDocuments.discovery.issuer
            if inUse != [issuer, key.id] {
                let signer = try TokenSigner(issuer: issuer, key: key)
                await dispatcher.signIdentityTokens { [api] in
                    try await signer.tokens(of: $0, on: $1, api.snapshot, at: api.now())
                }
                inUse = [issuer, key.id]
            }
            return record.nextChange.map { min($0 - api.now(), Self.longestWait) }
        }
    }
}

extension ClusterAPI {
    /// Creates the first keys, or makes the changes that are due.
    func maintainIdentityKeys() async throws {
        if let due = snapshot.identityIssuer?.nextChange, due > now() { return }
        let keys = try await generateIdentityKeys(snapshot.identityIssuer?.keysDue(at: now()) ?? 2)
        try await updateIdentityIssuer { record, now in
            // Another writer may have rotated meanwhile.
            record.rotate(adding: Array(keys.prefix(record.keysDue(at: now))), at: now)
        }
    }

    func generateIdentityKeys(_ count: Int) async throws -> [IdentityIssuer.Key] {
        try await runOnThread(named: "identity") { [now] in
            (0..<count).map { _ in
                let key = PrivateKey.generateRSA()
                return IdentityIssuer.Key(
                    modulus: Base64URL.text(key.modulus), privateKey: String(decoding: key.pem, as: UTF8.self),
                    since: now())
            }
        }
    }

    func updateIdentityIssuer(_ change: (inout IdentityIssuer, _ now: Timestamp) throws -> Void) async throws {
        try await update { transaction in
            let stored = transaction.get(IdentityIssuer.self, IdentityIssuer.onlyID)
            var record = stored ?? IdentityIssuer(createdAt: transaction.now)
            try change(&record, transaction.now)
            if record != stored { try transaction.put(record) }
        }
    }
}
