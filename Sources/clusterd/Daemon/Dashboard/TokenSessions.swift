import Dashboard
import HTTP
import Model
import Platform

/// The sessions of users, and of those who log in with a token. They are in the cluster's state, so every manager accepts them. Requests pass the
/// API's own gate, which checks the rights and writes the audit log.
struct TokenSessions: SessionKeeper {
    private enum Limits {
        /// How long a login waits until this manager has the session that the leader has stored.
        static let replication: Duration = .seconds(5)
        static let poll: Duration = .milliseconds(10)
        static let bodyBytes = 64 << 10
    }

    let login = Login.token
    let gate: AccessGate
    let time: any TimeSource

    func open(with token: String, from peer: HTTPPeer) async throws -> String {
        let tokens = try known()
        guard (try? tokens.find(token)) != nil else {
            throw HTTPError(.unauthorized, "the token is unknown or expired. 'clusterctl token create' makes one")
        }
        let answer = try await post("/cluster/sessions", proof: token, from: peer, by: .secured(nil))
        let secret = try await answer.decode(TokenSession.Proof.self).secret
        try await time.poll(every: Limits.poll, within: Limits.replication) { (try? check(secret)) != nil }
        return secret
    }

    func check(_ secret: String) throws {
        guard try known().caller(ofSession: secret) != nil else { throw HTTPError.noSession }
    }

    func close(_ secret: String, from peer: HTTPPeer) async throws {
        _ = try await post("/cluster/sessions/end", proof: secret, from: peer, by: .browser)
        try await time.poll(every: Limits.poll, within: Limits.replication) { (try? check(secret)) == nil }
    }

    /// The browser's connection, and a certificate on it, give no rights.
    func send(_ request: HTTPRequest, as secret: String?) async throws -> HTTPResponse {
        var request = request
        request.peer = secret == nil ? .daemon : HTTPPeer(address: request.peer.address, entrance: .browser)
        request.headers["Authorization"] = secret.map { "Bearer \($0)" }
        return try await gate.respond(to: request)
    }

    func logIn(step: String, by request: HTTPRequest, as secret: String?) async throws -> HTTPResponse {
        var entry = AuditEntry(request, by: .anyone, clock: time)
        var onward = HTTPRequest(
            .post, "/cluster/logins/\(PercentCoding.encode(step))", headers: ["Content-Type": "application/json"],
            body: HTTPBody(try await request.body.collect(upTo: Limits.bodyBytes)))
        onward.headers[LoginField.address] = request.peer.address?.unmapped.hostText
        onward.headers[LoginField.session] = secret
        var response = try await send(onward, as: nil)
        response.headers["Date"] = nil
        guard let name = response.headers[LoginField.user] else { return response }
        response.headers[LoginField.user] = nil
        entry.caller = Caller(loggingInAs: name)
        entry.end(response.status)
        await gate.audit?.write(entry)
        guard response.status == .ok else { return response }
        let result = try await response.decode(LoginResult.self)
        try await time.poll(every: Limits.poll, within: Limits.replication) {
            [false, true].contains { gate.tokens()?.caller(ofSession: result.secret, inTerminal: $0) != nil }
        }
        return try .json(result)
    }

    private func known() throws -> AccessTokens {
        guard let tokens = gate.tokens() else {
            throw HTTPError(
                .serviceUnavailable, "this node is not a manager, or is still starting. Use another manager")
        }
        return tokens
    }

    private func post(_ path: String, proof: String, from peer: HTTPPeer, by entrance: HTTPPeer.Entrance) async throws
        -> HTTPResponse
    {
        var request = HTTPRequest(
            .post, path, headers: ["Authorization": "Bearer \(proof)", "Content-Type": "application/json"],
            body: HTTPBody(try JSON.encode(TokenSession.Proof(secret: proof))))
        request.peer = HTTPPeer(address: peer.address, entrance: entrance)
        let response = try await gate.respond(to: request)
        guard response.status.isSuccess else {
            let message = try? await response.decode([String: String].self)["message"]
            throw HTTPError(response.status, message ?? "the leader responds with status \(response.status)")
        }
        return response
    }
}
