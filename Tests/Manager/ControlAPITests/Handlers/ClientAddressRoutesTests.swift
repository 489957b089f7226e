import HTTP
import Model
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport

@Suite struct ClientAddressRoutesTests {
    @Test func theSettingIsRefusedUntilAllNodesSupportIt() async throws {
        let cluster = try await TestCluster()
        try await cluster.addNode("n1")
        try await cluster.change(Node.self, "n1") {
            $0.description.hostname = "older"
            $0.dispatchLevel = DispatchLevel.clientAddresses - 1
        }
        let error = #expect(throws: HTTPError.self) { try ClientAddressRoutes.checkNodes(of: cluster.snapshot) }
        #expect(error?.message.contains("Upgrade clusterd on older first") == true)
        #expect(ClientAddressRoutes.setting(in: cluster.snapshot) == .init(isOn: false))
        try await cluster.change(Cluster.self, "cluster") { $0.keepsClientAddresses = true }
        #expect(ClientAddressRoutes.setting(in: cluster.snapshot) == .init(isOn: true, olderNodes: ["older"]))
        try await cluster.change(Node.self, "n1") { $0.dispatchLevel = DispatchLevel.clientAddresses }
        #expect(ClientAddressRoutes.setting(in: cluster.snapshot) == .init(isOn: true))
        try ClientAddressRoutes.checkNodes(of: cluster.snapshot)
    }
}
