import Curl
import DockerAPI
import Platform

/// Shows a registry who asks: by user and password, or by a token of the server that the registry names (distribution
/// spec, token authentication).
extension RegistryClient {
    /// The `Authorization` field for a request; nil if the registry has not asked for one.
    func authorization(for scope: Scope) async throws -> String? {
        guard let challenge else { return nil }
        if let token = credentials?.registryToken, !token.isEmpty { return "Bearer \(token)" }
        if challenge.scheme == "basic" { return credentials.flatMap { $0.username.isEmpty ? nil : Self.basic($0) } }
        if let token = tokens[scope], token.endsAt > time.monotonic { return "Bearer \(token.value)" }
        let token = try await fetchToken(challenge, scope)
        tokens[scope] = token
        if let identity = token.identityToken { identityToken = identity }
        return "Bearer \(token.value)"
    }

    /// Takes in what a refusal asks for; false if nothing more can be shown.
    func learn(from response: TransferResponse, refused: String?, _ scope: Scope) -> Bool {
        let challenges = AuthenticationChallenge.all(in: response.all("www-authenticate"))
        guard
            let next = challenges.first(where: { $0.scheme == "bearer" })
                ?? challenges.first(where: { $0.scheme == "basic" })
        else { return false }
        challenge = next
        if let token = tokens[scope], refused == "Bearer \(token.value)" { tokens[scope] = nil }
        if let token = credentials?.registryToken, !token.isEmpty { return refused == nil }
        if next.scheme == "basic" { return refused == nil && credentials?.username.isEmpty == false }
        return true
    }

    /// User and password (RFC 7617).
    private static func basic(_ credentials: RegistryCredentials) -> String { "Basic \(credentials.userAndPassword)" }

    private func fetchToken(_ challenge: AuthenticationChallenge, _ scope: Scope) async throws -> RegistryToken {
        guard let text = challenge.parameters["realm"] else {
            throw ImageError(.denied, "\(endpoint.name) does not say where its tokens come from")
        }
        // A token server on plain HTTP would show the password to everybody on the way.
        let realm = try await resolve(text, from: server ?? endpoint.address)
        var fields = scope.resources.map { (name: "scope", value: $0) }
        if let service = challenge.parameters["service"] { fields.insert((name: "service", value: service), at: 0) }
        var request = TransferRequest(address: realm)
        var authorization: String?
        let identity = credentials?.identityToken ?? ""
        if !identity.isEmpty {
            fields =
                [
                    (name: "grant_type", value: "refresh_token"), (name: "refresh_token", value: identity),
                    (name: "client_id", value: "martlet"),
                ] + Self.joiningScopes(fields)
            let form = WebAddress("https://form.invalid/")?.adding(query: fields)?.target.dropFirst(2) ?? ""
            request.method = .post
            request.body = .bytes(Array(form.utf8))
            request.headers = [("Content-Type", "application/x-www-form-urlencoded")]
        } else {
            if let credentials, !credentials.username.isEmpty {
                authorization = Self.basic(credentials)
                fields.append((name: "account", value: credentials.username))
                fields.append((name: "client_id", value: "martlet"))
                if scope == .none { fields.append((name: "offline_token", value: "true")) }
            }
            request.address = realm.adding(query: fields) ?? realm
        }
        let response = try await exchange(request, authorization, for: realm)
        guard response.isSuccess else {
            let isRefused = [400, 401, 403].contains(response.status)
            var error = ImageError(
                isRefused ? .denied : .unavailable,
                isRefused && credentials != nil
                    ? "\(endpoint.name) does not accept the user name or password: \(response.failureText)"
                    : "\(realm.authority) gives no token for \(endpoint.name): \(response.failureText)"
                        + (isRefused ? ". If it needs a login, \(endpoint.loginAdvice)" : ""))
            error.isRegistryBusy = response.isBusy
            throw error
        }
        guard let token = RegistryToken(response.body, now: time.monotonic) else {
            throw ImageError(.unavailable, "\(realm.authority) sent no token for \(endpoint.name)")
        }
        return token
    }

    /// A form has one field with all scopes (RFC 6749, 3.3).
    private static func joiningScopes(_ fields: [(name: String, value: String)]) -> [(name: String, value: String)] {
        let scopes = fields.filter { $0.name == "scope" }.map(\.value)
        let others = fields.filter { $0.name != "scope" }
        return scopes.isEmpty ? others : others + [(name: "scope", value: scopes.joined(separator: " "))]
    }
}
