public import HTTP
internal import Platform

extension DiscoveryAPI {
    /// The token that a request shows. Of several, it is the one that Consul takes: a proxy may have added another. An empty one is none.
    public static func token(of request: HTTPRequest) -> String? {
        if let word = request.query["token"], !word.isEmpty { return word }
        if let word = request.headers["X-Consul-Token"], !word.isEmpty { return word }
        let parts = (request.headers["Authorization"] ?? "").words
        return parts.count == 2 && parts[0].lowercased() == "bearer" ? String(parts[1]) : nil
    }
}
