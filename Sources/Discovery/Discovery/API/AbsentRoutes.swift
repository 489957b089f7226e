import HTTP
import Platform

/// Parts of Consul's API that do not exist here. They answer as a Consul in which nobody uses them, or say what to use instead.
enum AbsentRoutes {
    /// - Throws: `HTTPError` that says what is not there; 404 where the path is none of Consul's.
    static func answer(_ request: HTTPRequest) throws(HTTPError) -> DiscoveryAnswer {
        let isReading = request.method == .get || request.method == .head
        let (part, rest) = String(request.path.after(bytes: "/v1/") ?? "").cut(byte: "/")
        switch (part, rest ?? "") {
        case ("coordinate", "datacenters") where isReading, ("coordinate", "nodes") where isReading:
            return DiscoveryAnswer(body: Array("[]".utf8))
        case ("coordinate", "update"): throw HTTPError(.notImplemented, "network coordinates are not supported")
        case ("coordinate", let name) where name.hasPrefix(bytes: "node/"): throw HTTPError(.notFound, "")
        case ("config", _) where isReading, ("connect", "intentions") where isReading:
            return DiscoveryAnswer(body: Array("[]".utf8))
        case ("config", _), ("connect", _): throw HTTPError(.notImplemented, "there is no service mesh here")
        case ("acl", _): throw DiscoveryAPI.withoutTokens
        default: throw .unknownPath
        }
    }
}

extension HTTPError {
    static let unknownPath = HTTPError(.notFound, "Invalid URL path: not a recognized HTTP API endpoint")
}
