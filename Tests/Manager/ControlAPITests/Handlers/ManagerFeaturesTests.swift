import HTTP
import Model
import Platform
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

    @Test func aStagingStackNeedsAHigherLevelThanOtherStackSettings() {
        var settings = StackSettings(of: "shop-staging", at: Timestamp(seconds: 0))
        #expect(refusal(of: settings, level: CommandLevel.releases) == nil)
        settings.folder = "shop"
        #expect(refusal(of: settings, level: CommandLevel.gitHosts - 1)?.contains("this setting") == true)
        #expect(refusal(of: settings, level: CommandLevel.staging - 1) == nil)
        settings.staging = .init(of: "shop")
        #expect(
            refusal(of: settings, level: CommandLevel.staging - 1)
                == "not all managers support staging stacks yet. Upgrade clusterd on host1 first")
        #expect(refusal(of: settings, level: CommandLevel.staging) == nil)
    }

    @Test func theRefusalOfAnUnknownFieldSuggestsAnUpgrade() async throws {
        let unknown = try HTTPResponse.json(
            ["message": "Pin is not supported yet. Leave it out"], status: .notImplemented)
        let error = await #expect(throws: HTTPError.self) { try await unknown.suggestingUpgrade(of: "host1") }
        #expect(error?.status == .notImplemented)
        #expect(
            error?.message
                == "Pin is not supported yet. Leave it out, or upgrade clusterd on host1 first if the setting is new")

        let other = try HTTPResponse.json(["message": "squash is not supported yet"], status: .notImplemented)
        let kept = try await other.suggestingUpgrade(of: "host1")
        #expect(try await kept.decode([String: String].self) == ["message": "squash is not supported yet"])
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
