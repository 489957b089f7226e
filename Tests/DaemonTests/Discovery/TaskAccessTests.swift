import HTTP
import Model
import Platform
import TestSupport
import Testing

@testable import Daemon

/// The requests of a task on the leader.
@Suite(.enabled(if: TestManager.canRun), .timeLimit(.minutes(15))) struct TaskAccessTests {
    static func caller(stack: String, on nodeID: String) throws -> TaskCaller {
        var container = ContainerSpec(image: "i")
        container.labels = [Label.discovery.name: "true"]
        var task = ClusterTask(
            id: "t1", createdAt: .zero, spec: TaskSpec(containerSpec: container), serviceID: "s1",
            serviceName: "\(stack)_web", slot: 1, nodeID: nodeID)
        task.labels = [StackLabel.name: stack]
        return try #require(TaskCaller(task))
    }

    @Test func aTaskReachesOnlyTheKeysOfItsStack() async throws {
        try await TestManager.run { manager in
            let node = await manager.role.environment.discovery
            let task = try Self.caller(stack: "shop", on: manager.identity.nodeID)
            let foreign = HTTPRequest(.put, "/v1/kv/martlet/stacks/shop2/a")
            try await eventually { await node.respond(to: foreign).status == .ok }
            #expect(await node.respond(to: HTTPRequest(.put, "/v1/kv/martlet/stacks/shop/a"), of: task).status == .ok)
            let list = await node.respond(to: HTTPRequest(.get, "/v1/kv/?keys"), of: task)
            let listed = String(decoding: try await list.body.collect(upTo: 1_000), as: UTF8.self)
            #expect(listed == #"["martlet/stacks/shop/a"]"#)
            let refused = [
                foreign, HTTPRequest(.get, foreign.path), HTTPRequest(.delete, "/v1/kv/martlet/stacks/shop?recurse"),
                HTTPRequest(.get, "/v1/kv/?recurse&watch"), HTTPRequest(.get, "/v1/snapshot"),
                HTTPRequest(.put, "/v1/event/fire/a"), HTTPRequest(.get, "/v1/query"),
                HTTPRequest(.get, "/v1/operator/raft/configuration"), HTTPRequest(.get, "/v1/acl/tokens"),
                HTTPRequest(.put, "/v1/txn", body: HTTPBody(#"[{"KV":{"Verb":"get-tree","Key":"martlet/"}}]"#)),
            ]
            for request in refused {
                #expect(await node.respond(to: request, of: task).status == .forbidden, "\(request.target)")
            }
            guard case .declined = node.respondDirectly(to: foreign, of: task, body: [], reply: { _ in }) else {
                Issue.record("the direct handler took a put of another stack's key")
                return
            }
        }
    }
}
