import HTTP
import Model
import Platform
import Store
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(15))) struct ServiceWarningsTests {
    private func warnings(_ labels: [String: String] = [:], spread: String? = nil) -> [String] {
        var spec = ServiceSpec(name: "web", labels: labels, taskTemplate: TaskSpec(containerSpec: .init(image: "bb:1")))
        spec.taskTemplate.placement = spread.map { Placement(preferences: [.init(spread: .init(descriptor: $0))]) }
        return ServiceWarnings.list(for: Service(id: "web", createdAt: .zero, spec: spec), after: nil)
    }

    @Test(arguments: [
        ("martlet.shedule", "Did you mean martlet.schedule?"), ("martlet.priorty", "Did you mean martlet.priority?"),
        ("martlet.update.canaries", "Did you mean martlet.update.canary?"),
        ("martlet.something", "The manual lists all labels"),
    ])
    func anUnknownLabelGetsAHint(label: String, hint: String) {
        #expect(warnings([label: "1"]) == ["the label \(label) is unknown and has no effect. \(hint)"])
    }

    @Test func settingsThatWorkGetNoWarning() {
        var labels = Dictionary(uniqueKeysWithValues: ServiceWarnings.knownLabels.map { ($0, "1") })
        labels[Label.updateStrategy.name] = "blue-green"
        labels["martlet.allow.from"] = "proxy"
        (labels["martlet.stack.replicas"], labels["team"]) = ("3", "shop")
        #expect(warnings(labels, spread: "node.labels.zone") == [])
    }

    @Test func peerCalledAllGetsAWarning() {
        #expect(
            warnings(["martlet.allow.from": "all"]) == [
                "'all' in the label martlet.allow.from means a service. Write 'any' for all peers"
            ])
    }

    @Test func settingsWithoutEffectAreNamed() {
        #expect(
            warnings(spread: "zone") == [
                "spreading over 'zone' has no effect, because nodes have no such property. Did you mean 'node.labels.zone'?"
            ])
        #expect(
            warnings([Label.scheduleTimeZone.name: "UTC"]) == [
                "the label martlet.schedule.timezone has no effect without a schedule. Add --schedule or the label martlet.schedule"
            ])
    }

    @Test func plansAndRollbacksHaveTheWarningsOfAnUpdate() async throws {
        try await TestAPI.run { api in
            // Versions of services are kept from this level on.
            let mistaken = TestAPI.service("web", more: #","Labels":{"martlet.priorty":"90"}"#)
            let expected = #""Warnings":["the label martlet.priorty is unknown"#
            #expect(try await api.call(.post, "/cluster/services/plan", mistaken).text.contains(expected))
            let id = try #require(try await api.call(.post, "/services/create", mistaken).member("ID"))
            for (path, query) in [
                ("/services/web/update", ("rollback", "previous")), ("/cluster/services/web/rollback", ("to", "1")),
            ] {
                let corrected = try await api.call(
                    .post, "/services/web/update", query: api.version(ofService: id), TestAPI.service("web"))
                #expect(corrected.text == #"{"Warnings":null}"#)
                let back = try await api.call(.post, path, query: api.version(ofService: id) + [query], mistaken)
                #expect(back.status == 200 && back.text.contains(expected), "\(back.text)")
            }
        }
    }

    @Test func creatingAndUpdatingSucceedWithTheWarning() async throws {
        try await TestAPI.run { api in
            let body = TestAPI.service("web", more: #","Labels":{"martlet.priorty":"90"}"#)
            let expected = #""Warnings":["the label martlet.priorty is unknown"#
            let created = try await api.call(.post, "/services/create", body)
            #expect(created.status == 201 && created.text.contains(expected), "\(created.text)")
            let id = try #require(created.member("ID"))
            let updated = try await api.call(.post, "/services/web/update", query: api.version(ofService: id), body)
            #expect(updated.status == 200 && updated.text.contains(expected), "\(updated.text)")
        }
    }
}
