import Access
import HTTP
import Model

/// `GET /cluster/caller`: who calls and what the caller may do, so that a client can offer only those actions.
struct CallerRoutes: Sendable {
    let node: LocalNode

    struct Answer: Encodable, Equatable {
        let name: String
        let isReadOnly: Bool
        /// Nil for a caller without a token.
        let policy: AccessPolicy?

        init(_ caller: Caller) {
            name = "\(caller)"
            isReadOnly = caller.right == .read
            policy = if case .policy(let policy) = caller.right { policy } else { nil }
        }

        enum CodingKeys: String, CodingKey {
            case name = "Name"
            case isReadOnly = "ReadOnly"
            case policy = "Policy"
        }
    }

    func register(in routes: inout APIRoutes) {
        routes.node.get("/cluster/caller", .open) { request in
            var request = request
            await request.peer.findPerson(on: node.time)
            return try .json(Answer(try Caller(request) { node.discovery.tokens }))
        }
    }
}
