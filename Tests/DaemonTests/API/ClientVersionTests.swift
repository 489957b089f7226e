import HTTP
import Testing

@testable import Daemon

@Suite struct ClientVersionTests {
    private func refusal(_ agent: String, _ path: String = "/v1.47/services") -> String? {
        do { try SystemRoutes.checkClient(of: HTTPRequest(.get, path, headers: ["User-Agent": agent])) } catch {
            return error.message
        }
        return nil
    }

    @Test(arguments: ["clusterctl/0.1.0", "clusterctl/0.5.12"]) func oldClusterctlCanOnlyShowVersions(agent: String) {
        #expect(refusal(agent)?.hasPrefix("this clusterctl is older than 0.6.0. Upgrade it") == true)
        #expect(refusal(agent, "/v1.47/version") == nil)
    }

    @Test(arguments: [
        "clusterctl/0.6.0", "clusterctl/0.10.0", "clusterctl/1.0.0", "clusterctl/", "clusterctl/0.x",
        "clusterctl/0.99999999999999999999.0", "Docker-Client/0.1.0", "",
    ])
    func otherClientsPass(agent: String) { #expect(refusal(agent) == nil) }
}
