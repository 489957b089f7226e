import Access
import ControlAPI
import HTTP
import Model
import Planning
import Platform
import Store

/// `/cluster/identity`: the issuer and the keys of the tasks' identity tokens.
enum IdentityRoutes {
    private struct Settings: Decodable {
        /// Nil for no change, and empty for the default.
        var issuer: String?

        enum CodingKeys: String, CodingKey { case issuer = "Issuer" }
    }

    static func register(in leader: inout LeaderRoutes) {
        leader.get("/cluster/identity", .read(.cluster, .all)) { api, _ in try .json(api.snapshot.identityDocuments) }
        leader.post("/cluster/identity", .admin(.cluster, .all)) { api, request in
            try await enable(request.decode(Settings.self), api)
            return try .json(api.snapshot.identityDocuments)
        }
        leader.post("/cluster/identity/rotate", .admin(.cluster, .all)) { api, request in
            try await rotate(revoking: request.query.flag("revoke"), api)
            return try .json(api.snapshot.identityDocuments)
        }
    }

    private static func enable(_ settings: Settings, _ api: ClusterAPI) async throws {
        if let url = settings.issuer {
            guard url.isEmpty || isIssuer(url) else {
                throw Refusal(
                    .invalid,
                    "invalid issuer '\(url.prefix(80))'. Use an https URL without a query or a final slash, such as "
                        + "https://id.example.com/cluster")
            }
            try await api.updateIdentityIssuer { record, _ in record.url = url.isEmpty ? nil : url }
        }
        try await api.maintainIdentityKeys()
    }

    private static func isIssuer(_ url: String) -> Bool {
        guard let rest = url.after(bytes: "https://"), TaskIdentity.isAudience(url) else { return false }
        return !rest.cut(byte: "/").before.isEmpty && rest.utf8.last != UInt8(ascii: "/")
            && !rest.utf8.contains(where: "?#@".utf8.contains)
    }

    private static func rotate(revoking: Bool, _ api: ClusterAPI) async throws {
        let keys = try await api.generateIdentityKeys(
            revoking || api.snapshot.identityIssuer?.signingKey == nil ? 2 : 1)
        try await api.updateIdentityIssuer { record, now in
            if revoking { record.keys = [] }
            record.rotate(adding: keys, at: now)
            guard record.keys.count <= IdentityIssuer.Limits.keys else {
                throw Refusal(
                    .invalid,
                    "the cluster already publishes \(IdentityIssuer.Limits.keys) keys. Wait until the retired ones are removed, "
                        + "or add --revoke")
            }
        }
    }
}
