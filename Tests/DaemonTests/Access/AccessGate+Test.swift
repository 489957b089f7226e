import Access
import HTTP
import Model
import TestSupport

@testable import Daemon

extension AccessGate {
    /// A gate before one handler, whose rights are the same for all requests.
    static func handler(
        needing rights: RouteRights = .admin(.cluster, .all), _ handler: @escaping HTTPHandler, _ audit: AuditLog?,
        isRootOfCluster: Bool = false, tokens: @escaping @Sendable () -> AccessTokens? = { nil }
    ) -> HTTPHandler {
        let gate = AccessGate(
            audit: audit, calls: OpenCalls(time: HandClock()), isRootOfCluster: isRootOfCluster, tokens: tokens,
            route: { _ in Route(rights: rights, handler: handler) })
        return { try await gate.respond(to: $0) }
    }
}
