import HTTP
import Store
import Testing

@testable import Discovery

/// Transactions with operations on nodes, services and checks.
@Suite(.timeLimit(.minutes(15))) struct CatalogTransactionTests {
    private static let node = #"{"Node":{"Verb":"set","Node":{"Node":"printer","Address":"192.0.2.7"}}}"#
    private static let service =
        #"{"Service":{"Verb":"set","Node":"printer","Service":{"Service":"ipp","Port":631}}}"#
    private static let check =
        #"{"Check":{"Verb":"set","Check":{"Node":"printer","CheckID":"up","Status":"passing","ServiceID":"ipp"}}}"#

    @Test func keysAndServicesChangeTogether() async throws {
        let member = try await CatalogMember()
        let before = member.store.revision
        let answer = try await member.transact(
            Self.node, #"{"KV":{"Verb":"set","Key":"a","Value":"MQ=="}}"#, Self.service, Self.check,
            #"{"KV":{"Verb":"get","Key":"a"}}"#)
        #expect(answer.status == 200, "\(answer.text)")
        #expect(member.store.revision == before + 1)
        let kinds = answer.text.split(separator: ",{\"").map { $0.prefix { $0 != "\"" } }
        #expect(kinds.dropFirst() == ["KV", "Service", "Check", "KV"], "\(answer.text)")
        #expect(answer.text.hasPrefix(#"{"Results":[{"Node":{"ID":"","Node":"printer","Address":"192.0.2.7""#))
        #expect(try await member.ask(.get, "/v1/health/service/ipp?passing").text.contains(#""Port":631"#))
    }

    @Test func failedOperationUndoesTheTransaction() async throws {
        let member = try await CatalogMember()
        let digest = member.store.digest
        let answer = try await member.transact(
            Self.node, #"{"KV":{"Verb":"get","Key":"none"}}"#,
            #"{"Service":{"Verb":"get","Node":"printer","Service":{"ID":"none"}}}"#,
            #"{"Service":{"Verb":"delete-cas","Node":"host1","Service":{"ID":"none","ModifyIndex":3}}}"#)
        #expect(answer.status == 409)
        #expect(
            answer.text == #"{"Results":null,"Errors":[{"OpIndex":1,"What":"key \"none\" doesn't exist"},"#
                + #"{"OpIndex":2,"What":"service \"none\" on node \"printer\" doesn't exist"},"#
                + #"{"OpIndex":3,"What":"failed to delete service \"none\" on node \"host1\", index is stale"}]}"#)
        #expect(member.store.digest == digest)
        let failing = try await member.transact(Self.node, #"{"KV":{"Verb":"cas","Key":"a","Index":9}}"#)
        #expect(failing.status == 409 && member.store.digest == digest, "\(failing.text)")
    }

    @Test(arguments: ["node", "service", "check"])
    func onlyWhoKnowsTheLastIndexMayChange(kind: String) async throws {
        let member = try await CatalogMember()
        #expect(try await member.transact(Self.node, Self.service, Self.check).status == 200)
        func operation(_ verb: String, _ index: UInt64) -> String {
            switch kind {
            case "node":
                #"{"Node":{"Verb":"\#(verb)","Node":{"Node":"printer","Address":"192.0.2.8","ModifyIndex":\#(index)}}}"#
            case "service":
                #"{"Service":{"Verb":"\#(verb)","Node":"printer","Service":{"Service":"ipp","Port":9,"ModifyIndex":\#(index)}}}"#
            default:
                #"{"Check":{"Verb":"\#(verb)","Check":{"Node":"printer","CheckID":"up","Status":"critical","ServiceID":"ipp","ModifyIndex":\#(index)}}}"#
            }
        }
        let shown = try await member.transact(operation("get", 0)).text
        let index = try #require(
            shown.split(separator: #""ModifyIndex":"#).last.flatMap { UInt64($0.prefix { $0.isNumber }) })
        for wrong in [0, index + 1] {
            #expect(try await member.transact(operation("cas", wrong)).text.contains("index is stale"))
            #expect(try await member.transact(operation("delete-cas", wrong)).text.contains("index is stale"))
        }
        #expect(try await member.transact(operation("cas", index)).status == 200)
        #expect(try await member.transact(operation("cas", index)).status == 409)
        #expect(try await member.transact(operation("delete", 0)).text == #"{"Results":[],"Errors":null}"#)
        #expect(try await member.transact(operation("get", 0)).text.contains("doesn't exist"))
    }

    /// What it read was changed before the state took it.
    @Test func planOfAnOlderCatalogIsNotCarriedOut() async throws {
        let member = try await CatalogMember()
        #expect(try await member.transact(Self.node, Self.service).status == 200)
        var plan = CatalogTransaction(member.store.snapshot, member.keeper.current)
        let body = Array(#"[{"Service":{"Verb":"get","Node":"printer","Service":{"ID":"ipp"}}}]"#.utf8)
        plan.run(try TransactionRequest(parsing: body).catalog)
        #expect(plan.failures.isEmpty && plan.conditions.count == 1)
        _ = try await member.ask(.put, "/v1/catalog/deregister", #"{"Node":"printer","ServiceID":"ipp"}"#)
        let digest = member.store.digest
        let (_, output) = try await member.propose(CatalogTransactionCommand.command([], plan))
        #expect(try CatalogTransactionCommand.Outcome(decoding: output) == .changed)
        #expect(member.store.digest == digest)
    }

    @Test(arguments: [
        #"{"Node":{"Verb":"set","Node":{"Node":"n"}}}"#, #"{"Node":{"Verb":"lock","Node":{"Node":"n"}}}"#,
        #"{"Service":{"Verb":"set","Service":{"Service":"s"}}}"#, #"{"Service":{"Verb":"get","Node":"n"}}"#,
        #"{"Check":{"Verb":"set","Check":{"CheckID":"c"}}}"#, #"{"Check":{"Verb":"set","Check":7}}"#, "{}",
    ])
    func nonsenseIsRefused(operation: String) async throws {
        #expect(try await CatalogMember().transact(operation).status == 400)
    }

    @Test func nodesOfTheClusterAreLeftAlone() async throws {
        let member = try await CatalogMember()
        let answer = try await member.transact(
            #"{"Node":{"Verb":"set","Node":{"ID":"other","Node":"host1","Address":"192.0.2.7"}}}"#)
        #expect(answer.status == 409 && answer.text.contains("which is in the cluster"), "\(answer.text)")
    }
}
