import HTTP
import Model
import Store
import Testing

@testable import ControlAPI

@Suite struct ManagerFeaturesTests {
    private func refusal(of body: some ManagerFeatureUser, level: Int) -> String? {
        do {
            try body.checkFeatures(level: level, lagging: "host1")
            return nil
        } catch {
            return (error as? HTTPError)?.message
        }
    }

    @Test func aDeploymentNeedsTheFeaturesOfAllItsServices() {
        let deployment = { (labels: [[String: String]]) in
            let services = labels.map {
                ServiceSpec(name: "web", labels: $0, taskTemplate: TaskSpec(containerSpec: nil))
            }
            return Deployment(removals: [], networks: [], secrets: [], configs: [], services: services)
        }
        #expect(refusal(of: deployment([["team": "shop"]]), level: CommandLevel.first) == nil)
        let both = deployment([["team": "shop"], [ServiceSleep.label: "15m"]])
        #expect(refusal(of: both, level: CommandLevel.sleep) == nil)
        #expect(
            refusal(of: both, level: CommandLevel.sleep - 1)
                == "not all managers support stacks that sleep yet. Upgrade clusterd on host1 first")
    }

    @Test func aFloatingAddressNeedsAHigherLevelThanOtherProxySettings() {
        var settings = ProxySettings()
        #expect(refusal(of: settings, level: CommandLevel.routes) == nil)
        #expect(refusal(of: settings, level: CommandLevel.routes - 1)?.contains("support routes yet") == true)
        settings.floatingAddress = "10.0.0.9"
        #expect(refusal(of: settings, level: CommandLevel.routes)?.contains("a floating address") == true)
        #expect(refusal(of: settings, level: CommandLevel.addresses) == nil)
    }
}
