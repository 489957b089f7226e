import HTTP
import Model
import Platform
import Store
import Synchronization
import TestSupport
import Testing

@testable import Daemon
@testable import Raft

/// Puts and reads that a manager answers without a task.
@Suite(.enabled(if: TestManager.canRun), .timeLimit(.minutes(15))) struct DirectKeysTests {
    private func leadingNode(_ manager: TestManager) async throws -> DiscoveryNode {
        let node = await manager.role.environment.discovery
        try await eventually("a direct put") { await direct(.put, "/v1/kv/first", node) != nil }
        return node
    }

    /// Nil if the request is declined.
    private func direct(_ method: HTTPMethod, _ target: String, _ node: DiscoveryNode) async -> HTTPResponse? {
        await withCheckedContinuation { (continuation: CheckedContinuation<HTTPResponse?, Never>) in
            let answer = node.respondDirectly(to: HTTPRequest(method, target), body: [120]) {
                continuation.resume(returning: $0())
            }
            switch answer {
            case .declined: continuation.resume(returning: nil)
            case .response(let response): continuation.resume(returning: response)
            case .pending: break
            }
        }
    }

    private func text(_ response: HTTPResponse?) async throws -> String {
        guard let response else { return "declined" }
        return "\(response.status.code) "
            + String(decoding: try await response.body.collect(upTo: 1_000), as: UTF8.self)
    }

    @Test func directAnswersEqualThoseOfTheTask() async throws {
        try await TestManager.run { manager in
            let node = try await leadingNode(manager)
            var answers: [String] = []
            for target in ["a%20b?flags=3", "a%20b?cas=0", "c?acquire=s", "c?cas=x", "c?dc=other", "c?ns=n", ""] {
                answers.append(try await text(direct(.put, "/v1/kv/" + target, node)))
            }
            #expect(
                answers == [
                    "200 true", "200 false", "500 invalid session \"s\"", "declined", "declined", "declined",
                    "declined",
                ])
            for target in ["/v1/kv/a%20b?stale", "/v1/kv/a%20b?stale&raw", "/v1/kv/c?stale"] {
                let response = await direct(.get, target, node)
                let expected = await node.respond(onPort: HTTPRequest(.get, target))
                let texts = try await [text(response), text(expected)]
                #expect(texts[0] == texts[1])
                #expect(response?.headers.description == expected.headers.description)
            }
            for option in ["consistent", "stale&index=1", "stale&watch", "stale&recurse", "stale&pretty"] {
                let response = await direct(.get, "/v1/kv/a?" + option, node)
                #expect(response == nil)
            }
        }
    }

    @Test func forbiddenAndAuditedRequestsAreDeclined() async throws {
        try await TestManager.run { manager in
            let node = try await leadingNode(manager)
            let policy = AccessPolicy(rules: [.init(kind: .key, access: .write, prefix: "open/")])
            try await manager.write {
                try $0.put(
                    AccessToken(id: "none", createdAt: .zero, name: AccessToken.anonymous, hash: "", policy: policy))
            }
            try await eventually("the token") { node.tokens?.anonymous != nil }
            var answers = await [
                direct(.put, "/v1/kv/open/a", node), direct(.put, "/v1/kv/first", node),
                direct(.get, "/v1/kv/first?stale", node),
                direct(.put, "/v1/kv/open/a?token=wrong", node),
            ]
            let folder = await manager.role.environment.configuration.dataDirectory
            node.audits(to: AuditLog(path: folder + "/audit.log", time: HandClock()))
            answers.append(await direct(.put, "/v1/kv/open/a", node))
            #expect(answers.map { $0?.status.code } == [200, nil, nil, nil, nil])
        }
    }
}
