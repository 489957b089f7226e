import HTTP
import Model
import Platform
import Testing

@testable import Daemon
@testable import Store

struct StackKeyAccessTests {
    @Test func deployerReachesOnlyTheKeysOfItsStack() throws {
        let token = AccessToken(
            id: "ci", createdAt: .zero, name: "ci", hash: "h", policy: AccessPolicy([Role(.deployer, stacks: ["shop"])])
        )
        var transaction = Transaction(Snapshot(schema: .cluster), at: .zero)
        try transaction.put(token)
        let snapshot: Snapshot = transaction.snapshot
        let known = AccessTokens(tokens: [token.id: token], now: .zero, state: { snapshot })
        func allows(_ method: HTTPMethod, _ key: String) -> Bool {
            let request = HTTPRequest(method, "/v1/kv/martlet/stacks/" + key)
            let caller = Caller(token).withStackKeys(for: request) { known }
            return (try? caller.check(discovery: request)) != nil
        }
        #expect(allows(.put, "shop/a") && allows(.get, "shop/?recurse") && allows(.delete, "shop/?recurse"))
        #expect(!allows(.put, "shop2/a") && !allows(.get, "shop2/a") && !allows(.delete, "shop?recurse"))
    }
}
