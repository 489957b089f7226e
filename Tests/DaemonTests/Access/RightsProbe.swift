import Access
import Channels
import Discovery
import HTTP
import Model
import Platform
import TestSupport
import Testing

@testable import Daemon

/// Finds out which callers the gate admits to a route. No handler of the product runs.
struct RightsProbe {
    private static let authority = CertificateAuthority.make(clusterID: "c1")

    private let auditPath: String
    private let rights: APIRoute.Rights
    private let admin: Certificate
    private let reader: Certificate

    init(auditPath: String, rights: @escaping APIRoute.Rights) throws {
        func certificate(_ role: ClientIdentity.Role) throws -> Certificate {
            try Self.authority.issue(
                CertificateRequest(signedBy: .generate()), to: try #require(ClientIdentity(name: "jane", role: role)),
                of: "c1", validity: .seconds(3600))
        }
        self.auditPath = auditPath
        self.rights = rights
        (admin, reader) = (try certificate(.admin), try certificate(.readOnly))
    }

    /// The cells of a row of `rights.txt`. Checks the callers that are the same in all rows.
    func row(_ method: HTTPMethod, _ path: String) async throws -> [String] {
        let call = HTTPRequest(method, path)
        let trusted = [
            HTTPPeer(entrance: .local(user: 0)), HTTPPeer(entrance: .open), HTTPPeer(entrance: .secured(admin)),
            HTTPPeer(nodeID: "n1", role: "manager"),
        ]
        for peer in trusted { #expect(await admits(call, from: peer), "\(method) \(path)") }
        #expect(await admits(call, with: [.init(kind: .any, access: .admin)]), "\(method) \(path)")
        #expect(await !admits(call, from: HTTPPeer(entrance: .secured(nil))), "\(method) \(path)")
        let readOnly = await admits(call, from: HTTPPeer(entrance: .secured(reader))) ? "yes" : "-"
        if await admits(call, with: []) { return [readOnly, "any", "any", try await audit(call)] }
        let whole = await leastRules(for: call, labels: nil)
        let limited = await leastRules(for: call, labels: ["team=web"]) + (await namedRules(for: call))
        return [readOnly] + [whole, limited].map { $0.isEmpty ? "-" : $0.joined(separator: ", ") }
            + [try await audit(call)]
    }

    /// For each kind, the least access that is admitted.
    private func leastRules(for call: HTTPRequest, labels: [String]?) async -> [String] {
        var rules: [String] = []
        for kind in AccessPolicy.Kind.allCases where kind != .any {
            var admitted: [AccessPolicy.Access] = []
            for access in AccessPolicy.Access.allCases
            where await admits(call, with: [.init(kind: kind, access: access, labels: labels)]) {
                admitted.append(access)
            }
            guard let least = admitted.first else { continue }
            #expect(admitted == AccessPolicy.Access.allCases.filter { $0 >= least })
            rules.append("\(least.rawValue) \(labels == nil ? kind.rawValue : "labels")")
        }
        return rules
    }

    /// The least rules for a prefix of keys, for one key, and for one of Consul's services.
    private func namedRules(for call: HTTPRequest) async -> [String] {
        var rules: [String] = []
        for (name, prefix, key) in [("prefix", "a/", nil), ("key", nil, "a/b")] as [(String, String?, String?)] {
            for access in [AccessPolicy.Access.read, .write]
            where await admits(call, with: [.init(kind: .key, access: access, prefix: prefix, key: key)]) {
                rules.append("\(access.rawValue) \(name)")
                break
            }
        }
        let named = Caller(Self.token([.init(kind: .catalog, access: .read, key: "a", part: .service)]))
        if DiscoveryAPI.serves(call.path), (try? named.catalogRights(for: call)) != nil { rules.append("names") }
        return rules
    }

    private func audit(_ call: HTTPRequest) async throws -> String {
        let before = (try? Files.readText(auditPath))?.utf8.count ?? 0
        var request = call
        request.peer = HTTPPeer(entrance: .local(user: 0))
        request.body = HTTPBody(#"{"Name":"n"}"#)
        _ = try await gate(for: call, AuditLog(path: auditPath, time: HandClock()), nil)(request)
        let entry = String(decoding: ((try? Files.readText(auditPath)) ?? "").utf8.dropFirst(before), as: UTF8.self)
        return entry.isEmpty ? "-" : entry.cut(bytes: #""object":"n""#).after == nil ? "yes" : "name"
    }

    private func admits(_ call: HTTPRequest, with rules: [AccessPolicy.Rule]) async -> Bool {
        var request = call
        request.headers["Authorization"] = "Bearer \(AccessToken.word(id: "id", secret: "secret"))"
        let tokens = AccessTokens(tokens: ["id": Self.token(rules)], now: .zero)
        return await admits(request, from: HTTPPeer(entrance: .secured(nil)), tokens)
    }

    private func admits(_ call: HTTPRequest, from peer: HTTPPeer, _ tokens: AccessTokens? = nil) async -> Bool {
        var request = call
        request.peer = peer
        do { return try await gate(for: call, nil, tokens)(request).status == .ok } catch {
            return ![.unauthorized, .forbidden].contains(HTTPError(describing: error).status)
        }
    }

    private func gate(for call: HTTPRequest, _ audit: AuditLog?, _ tokens: AccessTokens?) -> HTTPHandler {
        AccessGate.handler(needing: rights(call), { _ in HTTPResponse(.ok) }, audit, tokens: { tokens })
    }

    private static let hash = AccessToken.hash(of: "secret")

    private static func token(_ rules: [AccessPolicy.Rule]) -> AccessToken {
        AccessToken(id: "id", createdAt: .zero, name: "ci", hash: hash, policy: AccessPolicy(rules: rules))
    }
}
