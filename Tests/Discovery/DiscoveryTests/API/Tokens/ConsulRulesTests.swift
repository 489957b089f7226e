import HTTP
import Model
import TestSupport
import Testing

@testable import Discovery

@Suite struct ConsulRulesTests {
    private func rules(_ text: String) throws -> [AccessPolicy.Rule] { try ConsulRules.policy(of: text).rules }

    @Test func blocksAndJSONMeanTheSame() throws {
        let blocks = """
            # The application's own keys.
            key_prefix "app/" { policy = "write" }
            key "motd \\"1\\"" { policy = "read" } // one key
            session_prefix "" {
              policy = "write" /* locks
              */
            }
            service_prefix "" { policy = "write" }
            node_prefix "" { policy = "read" }
            operator = "read"
            """
        let json = #"""
            {"key_prefix": {"app/": {"policy": "write"}}, "key": {"motd \"1\"": {"policy": "read"}},
             "session_prefix": {"": {"policy": "write"}}, "service_prefix": {"": {"policy": "write"}},
             "node_prefix": {"": {"policy": "read"}}, "operator": "read"}
            """#
        let expected: [AccessPolicy.Rule] = [
            .init(kind: .key, access: .write, prefix: "app/"), .init(kind: .key, access: .read, key: #"motd "1""#),
            .init(kind: .session, access: .write), .init(kind: .cluster, access: .read),
            .init(kind: .catalog, access: .write),
        ]
        #expect(try rules(blocks) == expected)
        #expect(try rules(json) == expected)
        #expect(try rules("") == [])
        #expect(try rules(#"key_prefix "" { policy = "list" }"#) == [.init(kind: .key, access: .read)])
        #expect(try rules(#"acl = "write""#) == [.init(kind: .cluster, access: .admin)])
    }

    @Test func rulesForSingleServicesNodesQueriesAndSessionsKeepTheirNames() throws {
        let text = """
            service "web" { policy = "write" }
            query_prefix "web-" { policy = "write" }
            session "host1" { policy = "write" }
            node_prefix "" { policy = "read" }
            """
        let policy = try ConsulRules.policy(of: text)
        let expected: [AccessPolicy.Rule] = [
            .init(kind: .catalog, access: .write, key: "web", part: .service),
            .init(kind: .catalog, access: .write, prefix: "web-", part: .query),
            .init(kind: .session, access: .write, key: "host1", part: .session),
            .init(kind: .catalog, access: .read, prefix: "", part: .node),
        ]
        #expect(policy.rules == expected)
        #expect(PolicyRules.text(policy) == text)
        // What the right to all services does not cover stands beside it.
        let wider: [AccessPolicy.Rule] = [
            .init(kind: .catalog, access: .read), .init(kind: .catalog, access: .write, prefix: "", part: .node),
        ]
        #expect(
            try rules(#"node_prefix "" { policy = "write" } service_prefix "" { policy = "read" }"#) == wider)
    }

    @Test func aRuleWithANameAllowsNothingElse() throws {
        let policy = try ConsulRules.policy(
            of: #"service "web" { policy = "write" } session_prefix "db" { policy = "read" }"#)
        #expect(policy.allows(.write, .service, named: "web") && policy.allows(.read, .session, named: "db1"))
        #expect(!policy.allows(.read, .service, named: "web2") && !policy.allows(.write, .session, named: "db1"))
        #expect(!policy.allows(.read, .node, named: "web") && !policy.allows(.read, .query, named: "web"))
        for kind in AccessPolicy.Kind.allCases { #expect(!policy.allows(.read, kind, key: "web", isSingle: true)) }
    }

    static let refused: [(String, Int, String)] = [
        (#"key_prefix "a" { policy = "deny" }"#, 501, "what no rule allows is denied"),
        (#"event "deploy" { policy = "write" }"#, 501, #"Use event_prefix """#),
        (#"event_prefix "" { policy = "write" } service_prefix "" { policy = "read" }"#, 501, "needs the same"),
        (#"service "" { policy = "read" }"#, 500, "matches nothing"),
        (#"service_prefix "" { policy = "write" } service "web" { policy = "read" }"#, 501, "exception"),
        (#"service_prefix "" { policy = "read" intentions = "read" }"#, 501, "intentions"),
        (#"keyring = "read""#, 501, "keyring"), (#"acl = "read""#, 501, "acl"),
        (#"key_prefix "" { policy = "write" } key_prefix "fixed/" { policy = "read" }"#, 501, "exception"),
        (#"key_prefix "a/" { policy = "write" } key "a/b" { policy = "read" }"#, 501, "exception"),
        (#"key "" { policy = "read" }"#, 500, "key_prefix"), (#"key_prefix "a" { }"#, 500, "no policy"),
        (#"key_prefix "a" { policy = "all" }"#, 500, "all"), ("operator = \"read\"\nkey_prefix \"a\" {", 500, "line 2"),
        (#"key_prefix "a"#, 500, "quotes"), ("/* never ends", 500, "*/"), ("}", 500, "line 1"), ("a", 500, "the end"),
        (String(repeating: "a {", count: 100), 500, "too many"),
        (String(repeating: "#", count: 70_000), 413, "bytes"),
    ]

    @Test(arguments: refused) func whatHasNoMeaningHereIsNamed(text: String, status: Int, reason: String) {
        let error = #expect(throws: HTTPError.self) { try ConsulRules.policy(of: text) }
        #expect(error?.status.code == status && error?.message.contains(reason) == true, "\(error?.message ?? "")")
    }

    @Test func damagedRulesAreRefusedOrRead() {
        var random = Seeded(1)
        let whole = Array(#"key_prefix "app/\u00e9" { policy = "write" } /* */ operator = "read" # end"#.utf8)
        var accepted = 0
        for _ in 0..<2_000 {
            var bytes = whole
            for _ in 0..<Int.random(in: 1...4, using: &random) {
                bytes[Int.random(in: 0..<bytes.count, using: &random)] = UInt8.random(in: 0...255, using: &random)
            }
            let policy = try? ConsulRules.policy(
                of: String(decoding: bytes.prefix(Int.random(in: 0...bytes.count, using: &random)), as: UTF8.self))
            if policy?.rules.isEmpty == false { accepted += 1 }
        }
        #expect(accepted > 0)
    }
}
