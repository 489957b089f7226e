import Foundation
import HTTP
import Store
import TestSupport
import Testing

@testable import Discovery

@Suite struct KeyValueAPITests {
    @Test func aValueComesBackAsConsulAnswersIt() async throws {
        let member = try LoneMember()
        let put = try await member.ask(.put, "/v1/kv/a/b?flags=7", "hello")
        #expect(put.text == "true")
        let got = try await member.ask(.get, "/v1/kv/a/b")
        #expect(
            got.text == #"[{"LockIndex":0,"Key":"a/b","Flags":7,"Value":"aGVsbG8=","CreateIndex":1,"ModifyIndex":1}]"#)
        #expect(got.index == 1)
        let raw = try await member.ask(.get, "/v1/kv/a/b?raw")
        #expect(raw.text == "hello")
        // Whoever may write a key must not make programs for others' browsers of it.
        #expect(raw.response.headers["X-Content-Type-Options"] == "nosniff")
        #expect(raw.response.headers["Content-Security-Policy"] == "sandbox")
    }

    @Test func aMissingKeyIsAnEmptyAnswerWithTheHeaders() async throws {
        let missing = try await LoneMember().ask(.get, "/v1/kv/none")
        #expect(missing.response.status == .notFound)
        #expect(missing.text.isEmpty)
        for name in ["X-Consul-Index", "X-Consul-LastContact", "X-Consul-KnownLeader"] {
            #expect(missing.response.headers[name] != nil, "\(name)")
        }
    }

    @Test func checkAndSetWritesOnlyWhatItSaw() async throws {
        let member = try LoneMember()
        #expect(try await member.ask(.put, "/v1/kv/k?cas=0", "1").text == "true")
        #expect(try await member.ask(.put, "/v1/kv/k?cas=0", "2").text == "false")
        #expect(try await member.ask(.put, "/v1/kv/k?cas=1", "3").text == "true")
        #expect(member.store.revision == 2)
        #expect(try await member.ask(.delete, "/v1/kv/k?cas=1").text == "false")
        #expect(try await member.ask(.delete, "/v1/kv/k?cas=2").text == "true")
        #expect(try await member.ask(.get, "/v1/kv/k").response.status == .notFound)
    }

    /// As Consul does since 1.4.
    @Test func theSameValueAgainChangesNothing() async throws {
        let member = try LoneMember()
        _ = try await member.ask(.put, "/v1/kv/k?flags=7", "1")
        let session = try await member.ask(.put, "/v1/session/create").text.split(separator: "\"")[3]
        _ = try await member.ask(.put, "/v1/kv/lock?acquire=\(session)", "me")
        let before = (member.store.revision, try await member.ask(.get, "/v1/kv/?recurse").text)
        async let waiting = member.ask(.get, "/v1/kv/?recurse&index=\(before.0)")
        try await eventually { member.watches.waiting == 1 }
        let same = #"[{"KV":{"Verb":"set","Key":"k","Flags":7,"Value":"MQ=="}}]"#
        for (target, body) in [
            ("/v1/kv/k?flags=7", "1"), ("/v1/kv/k?flags=7&cas=1", "1"), ("/v1/kv/lock?acquire=\(session)", "me"),
        ] {
            let answer = try await member.ask(.put, target, body)
            #expect(answer.text == "true" && answer.index == before.0, "\(target)")
        }
        #expect(try await member.ask(.put, "/v1/txn", same).text.contains(#""CreateIndex":1,"ModifyIndex":1"#))
        #expect(member.store.revision == before.0)
        #expect(try await member.ask(.get, "/v1/kv/?recurse").text == before.1)
        #expect(member.watches.waiting == 1)
        // Anything else is a change.
        _ = try await member.ask(.put, "/v1/kv/k?flags=8", "1")
        #expect(try await waiting.index == before.0 + 1)
    }

    /// Old logs have this kind, and must be applied with the same result.
    @Test func theOlderKindCountsEveryWrite() async throws {
        let member = try LoneMember()
        let command = KeyValueCommand.command(.set, key: Array("k".utf8), value: [1])
        let older = Command(kind: "kv", payload: Array(command.payload))
        for _ in 0..<3 { _ = try await member.propose(older.encoded) }
        #expect(try await member.ask(.get, "/v1/kv/k").index == 3)
    }

    @Test func thereAreNoKeysInAnEmptyStore() async throws {
        let member = try LoneMember()
        for target in ["/v1/kv/?keys", "/v1/kv/?keys&separator=/"] {
            let answer = try await member.ask(.get, target)
            #expect(answer.status == 200 && answer.text == "[]")
        }
        #expect(try await member.ask(.get, "/v1/kv/a?keys").status == 404)
        #expect(try await member.ask(.get, "/v1/kv/?recurse").status == 404)
    }

    @Test func thereIsOneDatacenter() async throws {
        let member = try LoneMember()
        for (target, status) in [("k?dc=dc1", 200), ("k?dc=DC1", 200), ("k?dc=", 200), ("k?dc=other", 500)] {
            let answer = try await member.ask(.put, "/v1/kv/\(target)", "1")
            #expect(answer.status == status, "\(target)")
            if status == 500 { #expect(answer.text.hasPrefix("No path to datacenter")) }
        }
        #expect(try await member.ask(.get, "/v1/session/list?dc=other").status == 500)
    }

    /// They would be answered with the keys of everybody.
    @Test func partsOfLargerInstallationsAreRefused() async throws {
        let member = try LoneMember()
        for (query, status) in [("ns=team", 400), ("partition=team", 400), ("ns=default&partition=", 200)] {
            let answer = try await member.ask(.put, "/v1/kv/k?\(query)", "1")
            #expect(answer.status == status, "\(query)")
            #expect(answer.text.hasPrefix("Invalid query parameter") == (status == 400), "\(answer.text)")
        }
        let request = HTTPRequest(.get, "/v1/kv/k", headers: ["X-Consul-Namespace": "team"])
        #expect(await DiscoveryAPI(cluster: member).respond(to: request).status == .badRequest)
    }

    @Test func prettyAnswersAreForPeople() async throws {
        let member = try LoneMember()
        _ = try await member.ask(.put, "/v1/kv/a%22%7B", "1")
        let wanted = """
            [
                {
                    "LockIndex": 0,
                    "Key": "a\\"{",
                    "Flags": 0,
                    "Value": "MQ==",
                    "CreateIndex": 1,
                    "ModifyIndex": 1
                }
            ]

            """
        #expect(try await member.ask(.get, "/v1/kv/a%22%7B?pretty").text == wanted)
        #expect(String(decoding: JSONIndent.indented(Array(wanted.utf8)), as: UTF8.self) == wanted)
        #expect(try await member.ask(.get, "/v1/kv/a%22%7B?raw&pretty").text == "1")
        #expect(try await member.ask(.get, "/v1/session/list?pretty").text == "[]\n")
    }

    @Test func aPrefixHasTheIndexOfItsLastChangeDeletionsIncluded() async throws {
        let member = try LoneMember()
        for key in ["a/1", "a/2", "b/1"] { _ = try await member.ask(.put, "/v1/kv/\(key)", "x") }
        #expect(try await member.ask(.get, "/v1/kv/a?recurse").index == 2)
        #expect(try await member.ask(.get, "/v1/kv/?keys&separator=/").text == #"["a/","b/"]"#)
        _ = try await member.ask(.delete, "/v1/kv/a?recurse")
        let gone = try await member.ask(.get, "/v1/kv/a?recurse")
        #expect(gone.response.status == .notFound)
        #expect(gone.index == 4)
        #expect(try await member.ask(.get, "/v1/kv/b/1").index == 3)
    }

    /// Long answers are made elsewhere than short ones.
    @Test func aPrefixWithManyBytesIsReadAsAWhole() async throws {
        let member = try LoneMember()
        let value = String(repeating: "x", count: 1_000)
        for number in 100..<500 { _ = try await member.ask(.put, "/v1/kv/a/\(number)", value) }
        _ = try await member.ask(.put, "/v1/kv/b", value)
        let snapshot = member.store.snapshot
        #expect(DiscoveryRead.entries(prefix: Array("a/".utf8)).isLarge(in: snapshot))
        #expect(!DiscoveryRead.entries(prefix: Array("a/1".utf8)).isLarge(in: snapshot))
        for query in ["recurse", "recurse&index=1"] {
            let answer = try await member.ask(.get, "/v1/kv/a/?\(query)")
            #expect(answer.text.components(separatedBy: "\"Key\"").count == 401)
            #expect(answer.index == 400)
        }
        let operation = #"[{"KV":{"Verb":"get-tree","Key":"a/"}}]"#
        #expect(try await member.ask(.put, "/v1/txn", operation).text.components(separatedBy: "\"Key\"").count == 401)
        #expect(try await member.ask(.get, "/v1/kv/b?raw").text == value)
    }

    @Test func invalidKeysAndParametersAreRefused() async throws {
        let member = try LoneMember()
        #expect(try await member.ask(.put, "/v1/kv/", "x").response.status == .badRequest)
        #expect(try await member.ask(.put, "/v1/kv/a/../b", "x").response.status == .badRequest)
        #expect(try await member.ask(.put, "/v1/kv/k?cas=x", "x").response.status == .badRequest)
        #expect(try await member.ask(.delete, "/v1/kv/k?recurse&cas=1").response.status == .badRequest)
        let large = String(repeating: "x", count: (512 << 10) + 1)
        #expect(try await member.ask(.put, "/v1/kv/k", large).response.status == .contentTooLarge)
        #expect(try await member.ask(.put, "/v1/kv/k", String(large.dropLast())).text == "true")
    }

    @Test func theStateOfASnapshotIsTheSame() async throws {
        let member = try LoneMember()
        for number in 0..<200 { _ = try await member.ask(.put, "/v1/kv/k\(number % 30)", "\(number)") }
        _ = try await member.ask(.delete, "/v1/kv/k1?recurse")
        let copy = try LoneMember()
        try copy.store.restore(member.store.snapshotBytes().bytes)
        #expect(copy.store.digest == member.store.digest)
        #expect(try await copy.ask(.get, "/v1/kv/?recurse").text == member.ask(.get, "/v1/kv/?recurse").text)
    }

    @Test func historyIsBounded() throws {
        var state = KeyValueState()
        var writes: [RowWrite] = []
        let count = UInt64(KeyValueState.Limits.history)
        for revision in 1...(count + 1_000) {
            let key = Array("k\(revision % 100)".utf8)
            state.put(KeyVersion(key: key[...], value: [], create: 1, modify: revision), &writes)
        }
        #expect(state.compacted == 1_000)
        var seen = 0
        state.forEachVersion(after: 0) { _ in
            seen += 1
            return true
        }
        #expect(seen == Int(count))
    }
}
