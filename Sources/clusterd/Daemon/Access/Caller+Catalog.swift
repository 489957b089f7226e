import Discovery
import HTTP
import Model

extension Caller {
    /// Checks a call of the discovery API as a whole.
    ///
    /// - Throws: `HTTPError` 403 for a call that goes beyond what the caller may.
    func check(discovery request: HTTPRequest) throws(HTTPError) {
        try check(request, against: DiscoveryAPI.rights(for: request))
    }

    /// The rights by which the discovery API holds a call to single services, nodes, queries and sessions; `.all` where the policy allows
    /// the call as a whole.
    ///
    /// - Throws: `HTTPError` 403 for a call that goes beyond what the caller may.
    func catalogRights(for request: HTTPRequest) throws(HTTPError) -> CatalogRights {
        do {
            try check(discovery: request)
            return .all
        } catch {
            guard case .policy(let policy) = right,
                let rights = CatalogRights(policy, for: request, isAnonymous: isAnonymous)
            else { throw error }
            return rights
        }
    }
}
