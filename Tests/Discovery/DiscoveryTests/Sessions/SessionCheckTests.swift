import HTTP
import Store
import Testing

@testable import Discovery

/// Sessions that depend on health checks.
@Suite(.timeLimit(.minutes(15))) struct SessionCheckTests {
    @Test(arguments: [
        #"{"ServiceChecks":[{"ID":"db-check"}]}"#, #"{"Checks":["db-check"]}"#, #"{"NodeChecks":["db-check"]}"#,
    ])
    func lockIsLostWhenACheckOfItsHolderTurnsCritical(body: String) async throws {
        let member = try await CatalogMember()
        try await member.register("db", .passing)
        let holder = try await member.session(body)
        #expect(try await member.ask(.put, "/v1/kv/leader?acquire=\(holder)", "db").text == "true")
        try await member.register("db", .warning)
        try await member.sessions.endDue()
        #expect(try await member.ask(.get, "/v1/kv/leader").text.contains(holder))
        try await member.register("db", .critical)
        try await member.sessions.endDue()
        #expect(!(try await member.ask(.get, "/v1/kv/leader").text.contains("Session")))
        #expect(try await member.ask(.get, "/v1/session/info/\(holder)").text == "[]")
    }

    @Test func sessionEndsWithTheServiceWhoseCheckItNames() async throws {
        let member = try await CatalogMember()
        try await member.register("db", .passing)
        let bound = try await member.session(#"{"ServiceChecks":[{"ID":"db-check"}]}"#)
        let free = try await member.session()
        _ = try await member.ask(.put, "/v1/catalog/deregister", #"{"Node":"host1","ServiceID":"db"}"#)
        try await member.sessions.endDue()
        #expect(member.store.snapshot.part(SessionState.self).all.map(\.id) == [free])
        #expect(bound != free)
    }

    @Test func checksMustExistAndBeHealthy() async throws {
        let member = try await CatalogMember()
        try await member.register("db", .critical)
        for (id, problem) in [("db-check", "is in critical state"), ("none", "Missing check 'none' registration")] {
            let answer = try await member.ask(
                .put, "/v1/session/create", #"{"ServiceChecks":[{"ID":"\#(id)"}]}"#)
            #expect(answer.status == 500 && answer.text.contains(problem), "\(answer.text)")
        }
    }

    @Test(arguments: ["host1", "HOST1", "id1"])
    func sessionsAreListedByTheNameOrIDOfTheirNode(node: String) async throws {
        let member = try await CatalogMember()
        let id = try await member.session()
        #expect(try await member.ask(.get, "/v1/session/node/\(node)").text.contains(id))
        #expect(try await member.ask(.get, "/v1/session/node/other").text == "[]")
    }

    @Test func sessionShowsItsChecksAlsoAfterARestart() async throws {
        let member = try await CatalogMember()
        try await member.register("db", .passing)
        let id = try await member.session(#"{"ServiceChecks":[{"ID":"db-check"}]}"#)
        let shown = try await member.ask(.get, "/v1/session/info/\(id)").text
        #expect(shown.contains(#""NodeChecks":["serfHealth"],"ServiceChecks":[{"ID":"db-check","Namespace":""}]"#))
        let copy = try LoneMember()
        try copy.store.restore(member.store.snapshotBytes().bytes)
        #expect(copy.store.digest == member.store.digest)
        #expect(try await copy.ask(.get, "/v1/session/info/\(id)").text == shown)
    }
}
