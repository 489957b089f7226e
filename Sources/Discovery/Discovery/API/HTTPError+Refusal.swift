import HTTP

extension HTTPError {
    /// What Consul's servers refuse: its agents pass the reason on with status 500, and clients such as Patroni and consul-k8s look for
    /// both. What an agent refuses by itself, such as a body that is no JSON, has status 400.
    static func refusal(_ reason: String) -> HTTPError { HTTPError(.internalServerError, reason) }
}
