import HTTP
import Model
import Store
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport

@Suite struct NewSettingsTests {
    private let settings: NewSettings = NewSettings(names: ["martlet.new", "NewField"])

    /// A cluster whose node `host2` has this protocol version.
    private func state(version: Int) async throws -> Snapshot {
        let cluster: TestCluster = try await TestCluster()
        for (name, version) in [("host1", ProtocolVersion.current), ("host2", version)] {
            try await cluster.addNode(name)
            try await cluster.change(Node.self, name) { $0.description.protocolVersion = version }
        }
        return cluster.snapshot
    }

    /// The body that the route's handler gets.
    private func passed(_ body: String, in snapshot: Snapshot) async throws -> String {
        let request: HTTPRequest = try await settings.check(HTTPRequest(.post, "/", body: HTTPBody(body))) { snapshot }
        return String(decoding: try await request.body.collect(upTo: 1_000), as: UTF8.self)
    }

    @Test(arguments: [
        ("martlet.new", #"{"Services":[{},{"Labels":{"martlet.new":"1"}}]}"#),
        ("NewField", #"{"newfield":true}"#), ("NewField", #"{"New\u0046ield":[1]}"#),
    ])
    func aNewSettingIsRefusedUntilAllNodesAreUpgraded(name: String, body: String) async throws {
        let upgrading: Snapshot = try await state(version: ProtocolVersion.oldestAccepted)
        let error: HTTPError? = await #expect(throws: HTTPError.self) { try await passed(body, in: upgrading) }
        #expect(error?.status == .serviceUnavailable)
        #expect(error?.message == "\(name) cannot be used until all nodes are upgraded. Upgrade host2 first")
        #expect(try await passed(body, in: try await state(version: ProtocolVersion.current)) == body)
    }

    @Test(arguments: [#"{"Env":["martlet.new"],"Name":"NewField","Mode":null}"#, #"{"NewField""#, ""])
    func otherBodiesPassUnchangedDuringAnUpgrade(body: String) async throws {
        #expect(try await passed(body, in: try await state(version: ProtocolVersion.oldestAccepted)) == body)
    }

    @Test func anEmptyListReadsNoState() async throws {
        _ = try await NewSettings(names: []).check(HTTPRequest(.post, "/")) {
            Issue.record("the state was read")
            return nil
        }
    }
}
