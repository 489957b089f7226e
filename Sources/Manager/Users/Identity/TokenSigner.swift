import Channels
import Model
import Platform
import Store

/// Signs the identity tokens of tasks with one key, as one issuer.
struct TokenSigner: Sendable {
    private let issuer: String
    private let key: PrivateKey
    /// The encoded header of all its tokens.
    private let header: String

    init(issuer: String, key: IdentityIssuer.Key) throws {
        self.issuer = issuer
        self.key = try PrivateKey(pem: Array((key.privateKey ?? "").utf8))
        header = Base64URL.text(try JSON.encode(["alg": IdentityDocuments.algorithm, "kid": key.id, "typ": "JWT"]))
    }

    /// The tokens by task ID, in the compact form of RFC 7515. Tasks that the node may not have tokens for are left out.
    func tokens(of taskIDs: [String], on nodeID: String, _ snapshot: Snapshot, at now: Timestamp) async throws
        -> [String: String]
    {
        let all = taskIDs.compactMap { IdentityClaims(ofTask: $0, on: nodeID, issuer: issuer, snapshot, at: now) }
        guard !all.isEmpty else { return [:] }
        return try await runOnThread(named: "identity") {
            try all.reduce(into: [:]) { tokens, claims in
                let content = "\(header).\(Base64URL.text(try JSON.encode(claims)))"
                tokens[claims.task] = "\(content).\(Base64URL.text(key.signSHA256(Array(content.utf8))))"
            }
        }
    }
}
