import HTTP
import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Discovery

/// Sessions that tasks create.
@Suite(.timeLimit(.minutes(15))) struct TaskSessionTests {
    private static let lock: String = "/v1/kv/martlet/stacks/shop/leader"

    /// The task `t1` on `host1` holds the lock, with a session that has Consul's defaults.
    private func holding() async throws -> (member: LoneMember, rights: CatalogRights, session: String) {
        let member = try LoneMember()
        try await member.put(makeNode("id1", "host1"))
        let rights: CatalogRights = try await member.start(discoveryTask("t1"))
        let session: String = try await member.session("", within: rights)
        #expect(try await member.ask(.put, Self.lock + "?acquire=\(session)", within: rights).text == "true")
        return (member, rights, session)
    }

    private func isHeld(_ member: LoneMember) async throws -> Bool {
        try await member.sessions.endDue()
        return try await member.ask(.get, Self.lock).text.contains("Session")
    }

    @Test func lockOutlivesASilentNodeAndEndsWithTheReportedExit() async throws {
        let (member, rights, session) = try await holding()
        let hostSession: String = try await member.session(#"{"Node":"host1"}"#)
        try await member.edit(Node.self, "id1") { $0.status.state = .down }
        try await member.edit(ClusterTask.self, "t1") { $0.desiredState = .shutdown }
        #expect(try await isHeld(member))
        #expect(try await member.ask(.get, "/v1/session/info/\(hostSession)").text == "[]")
        member.time.advance(by: .seconds(7 * 86_400))
        member.leadAnew()
        #expect(try await isHeld(member))
        #expect(try await member.ask(.put, "/v1/session/renew/\(session)", within: rights).status == 200)
        try await member.edit(ClusterTask.self, "t1") { $0.status.state = .shutdown }
        #expect(try await !isHeld(member))
        #expect(try await member.ask(.put, "/v1/session/create", within: rights).status == 403)
    }

    /// The reaper may delete an exited task before the keeper has seen its state.
    @Test func lockEndsWhenTheRecordOfItsTaskIsDeleted() async throws {
        let (member, _, _) = try await holding()
        #expect(try await isHeld(member))
        try await member.erase(ClusterTask.self, "t1")
        #expect(try await !isHeld(member))
    }

    @Test(arguments: [false, true]) func lockEndsAMinuteAfterItsNodeHasLeft(isRecordDeleted: Bool) async throws {
        let (member, _, _) = try await holding()
        try await member.edit(Node.self, "id1") {
            $0.status.state = .down
            $0.status.reason = .left
        }
        try await member.edit(ClusterTask.self, "t1") { $0.status.state = .orphaned }
        if isRecordDeleted { try await member.erase(ClusterTask.self, "t1") }
        #expect(try await isHeld(member))
        member.time.advance(by: .seconds(59))
        #expect(try await isHeld(member))
        member.time.advance(by: .seconds(1))
        #expect(try await !isHeld(member))
    }

    @Test func taskUsesOnlyTheSessionsOfItsStack() async throws {
        let (member, _, session) = try await holding()
        let sibling: CatalogRights = try await member.start(discoveryTask("t2"))
        let stranger: CatalogRights = try await member.start(discoveryTask("t3", stack: "blog"))
        let hostSession: String = try await member.session(#"{"Node":"host1"}"#)
        let listed: String = try await member.ask(.get, "/v1/session/list", within: sibling).text
        #expect(listed.contains(session) && !listed.contains(hostSession))
        for path in ["list", "info/\(session)", "node/host1"] {
            #expect(try await member.ask(.get, "/v1/session/\(path)", within: stranger).text == "[]")
        }
        for id in [session, hostSession] {
            let key: String = "martlet/stacks/blog/leader"
            let paths: [String] = [
                "session/renew/\(id)", "session/destroy/\(id)", "kv/\(key)?acquire=\(id)", "kv/\(key)?release=\(id)",
            ]
            for path in paths {
                #expect(try await member.ask(.put, "/v1/" + path, within: stranger).status == 403, "\(path)")
            }
            let transaction: String = #"[{"KV":{"Verb":"lock","Key":"\#(key)","Session":"\#(id)"}}]"#
            #expect(try await member.ask(.put, "/v1/txn", transaction, within: stranger).status == 403)
        }
        #expect(try await member.ask(.put, "/v1/session/destroy/\(session)", within: sibling).text == "true")
        #expect(try await !isHeld(member))
    }

    @Test func sessionDependsOnlyOnChecksThatItsTaskHasRegistered() async throws {
        let member = try await CatalogMember()
        let rights: CatalogRights = try await member.lone.start(discoveryTask("t1"))
        try await member.register("db", .passing)
        let foreign = try await member.ask(.put, "/v1/session/create", #"{"Checks":["db-check"]}"#, within: rights)
        #expect(foreign.text.contains("Missing check"), "\(foreign.text)")
        func report(_ status: String) async throws {
            let body: String =
                #"{"Node":"host1","Address":"10.0.0.1","Service":{"Service":"shop","ID":"api@task-t1"},"#
                + #""Check":{"CheckID":"beat@task-t1","Status":"\#(status)","ServiceID":"api@task-t1"}}"#
            #expect(try await member.ask(.put, "/v1/catalog/register", body).status == 200)
            try await member.sessions.endDue()
        }
        try await report("passing")
        let session: String = try await member.session(
            #"{"Node":"host9","Checks":["serfHealth","beat"]}"#, within: rights)
        try await report("warning")
        let shown: String = try await member.ask(.get, "/v1/session/info/\(session)").text
        #expect(shown.contains(#""Node":"host1""#) && shown.contains(#""NodeChecks":["beat@task-t1"]"#), "\(shown)")
        try await report("critical")
        #expect(try await member.ask(.get, "/v1/session/info/\(session)").text == "[]")
    }

    @Test func taskCannotChangeTheCatalogDirectly() async throws {
        let member = try await CatalogMember()
        let rights: CatalogRights = try await member.lone.start(discoveryTask("t1", grant: "*"))
        let calls: [(path: String, body: String)] = [
            ("catalog/register", #"{"Node":"host1","Address":"10.0.0.1","Service":{"Service":"shop"}}"#),
            ("catalog/deregister", #"{"Node":"host1","ServiceID":"shop"}"#),
            ("txn", #"[{"Service":{"Verb":"set","Node":"host1","Service":{"ID":"shop","Service":"shop"}}}]"#),
        ]
        for (path, body) in calls {
            let answer = try await member.ask(.put, "/v1/" + path, body, within: rights)
            #expect(answer.status == 403 && answer.text.contains("/v1/agent/service/register"), "\(answer.text)")
        }
    }

    @Test func ownerIsStoredInItsOwnKind() throws {
        var session = KeySession(id: "s")
        let plain: [UInt8] = session.row
        session.owner = SessionOwner(taskID: "t", nodeID: "n", prefix: "p")
        let tail: [UInt8] = [0, 0, 1, 0, 0, 0, 0x74, 1, 0, 0, 0, 0x6e, 1, 0, 0, 0, 0x70]
        #expect(session.row == [3] + Array(plain.dropFirst()) + tail)
        #expect(try KeySession(row: session.row) == session)
        for length in 0..<session.row.count {
            #expect(throws: (any Error).self) { try KeySession(row: Array(session.row.prefix(length))) }
        }
        #expect(SessionCommand.create(session).kind == "session-3")
    }

    @Test(arguments: 1...30 as ClosedRange<UInt64>) func lockNeverHasTwoHolders(seed: UInt64) async throws {
        var simulation = try await TaskLockSimulation(seed: seed)
        for _ in 0..<300 { try await simulation.step() }
        try await simulation.recover()
    }
}

extension DiscoveryCluster {
    /// Creates a session as a task, and returns its ID.
    func session(_ body: String, within rights: CatalogRights) async throws -> String {
        let made = try await ask(.put, "/v1/session/create", body, within: rights)
        try #require(made.status == 200, "\(made.text)")
        return String(made.text.dropFirst(#"{"ID":""#.count).dropLast(2))
    }
}
