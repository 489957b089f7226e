import DockerAPI
package import HTTP
import Platform

/// Password authentication of registry clients. The password is an access token.
package enum RegistryLogin {
    /// Turns a password (RFC 7617) into a bearer token. The user name is ignored.
    package static func withToken(_ request: HTTPRequest) -> HTTPRequest {
        let (scheme, value) = (request.headers["Authorization"] ?? "").cut(byte: " ")
        guard scheme.lowercased() == "basic", let value else { return request }
        var credentials = RegistryCredentials()
        credentials.userAndPassword = String(value).trimmed
        var request = request
        request.headers["Authorization"] = "Bearer \(credentials.password)"
        return request
    }

    /// The response to a request that was refused before it reached the registry. Clients send their password only after
    /// a challenge.
    package static func refusal(_ error: HTTPError, isUnknownToken: Bool) -> HTTPResponse {
        var refusal = RepositoryError(describing: error)
        if error.status == .unauthorized || isUnknownToken {
            refusal = RepositoryError(
                .unauthorized, .unauthorized,
                "log in with an access token as the password ('clusterctl token create' makes one), or use a client certificate",
                headers: ["Www-Authenticate": "Basic realm=\"Martlet\""])
        }
        var response = refusal.response
        response.headers["Docker-Distribution-Api-Version"] = "registry/2.0"
        return response
    }
}
