import Compose
import ControlAPI
import Model
import Platform
import Store
import Testing

@testable import ManagerTestSupport
@testable import Releases
@testable import Stacks

@Suite struct PreviewProtectionTests {
    private static let label = "martlet.route.allow"
    private static let office = "192.0.2.0/24"

    private let site: ReleaseCluster

    init() async throws { site = try await ReleaseCluster() }

    private var previewLabels: [String: String] { site.services["pr_web"]?.spec.labels ?? [:] }

    private func files(allow: String?) -> String {
        StackUsers.compose("shop", labels: allow.map { "\(Self.label): \($0)" } ?? "")
    }

    /// Stores the services of a preview of `shop` whose branch has these files.
    private func addPreview(_ text: String, options: StackSettings.PreviewOptions = .init()) async throws {
        var stack = try ComposeText(compose: text).definition(of: "pr").stack
        try stack.isolate(on: "pr.test", ProxySettings(), options)
        try await site.cluster.write { [stack] transaction in
            var record = StackSettings(of: "pr", at: start)
            record.preview = .init(parent: "shop", branch: "draft", expiresAt: start + .seconds(3_600))
            try transaction.put(record)
            for service in stack.services {
                try transaction.put(Service(id: service.name, createdAt: start, spec: service.spec))
            }
        }
    }

    private func round() async throws {
        let cluster = site.cluster
        try await PreviewProtections(
            api: ClusterAPI(store: cluster.store, proposer: cluster.proposer, operations: cluster.members) { start }
        ).round()
    }

    @Test func previewGetsANewProtectionWithoutAPushAndKeepsItsTasks() async throws {
        try await site.deploy(files(allow: nil))
        try await addPreview(files(allow: nil))
        let before = try #require(site.services["pr_web"])
        try await site.deploy(files(allow: Self.office))
        try await round()
        #expect(previewLabels[Self.label] == Self.office && previewLabels["martlet.route"] == "pr.test:80")
        #expect(site.services["pr_web"]?.specVersion == before.specVersion)
        let position = site.cluster.store.applied
        try await round()
        #expect(site.cluster.store.applied == position)
    }

    @Test func protectionFollowsTheHostOfTheBranch() async throws {
        let admin = "martlet.routes.admin: 'admin.test:81'"
        try await site.deploy(
            StackUsers.compose("shop", labels: "\(admin), martlet.routes.admin.allow: \(Self.office)"))
        try await addPreview(StackUsers.compose("shop", labels: "martlet.routes.staff: 'admin.test:81'"))
        try await round()
        #expect(previewLabels["martlet.routes.staff.allow"] == Self.office && previewLabels[Self.label] == nil)
    }

    @Test func releaseThatIsUnderWayDoesNotOpenAPreview() async throws {
        try await site.deploy(files(allow: Self.office))
        try await site.send(files(allow: "0.0.0.0/0"))
        let id = try #require(site.services["shop_web"]?.id)
        try await site.cluster.change(Service.self, id) { $0.spec.labels?[Self.label] = "0.0.0.0/0" }
        try await addPreview(files(allow: "0.0.0.0/0"))
        try await round()
        #expect(previewLabels[Self.label] == Self.office)
    }

    @Test func previewKeepsTheProtectionThatItsOwnerHasChosen() async throws {
        try await site.deploy(files(allow: Self.office))
        var options = StackSettings.PreviewOptions()
        options.allow = "10.0.0.0/8"
        try await site.cluster.write { [options] transaction in
            var record = transaction.get(StackSettings.self, "shop") ?? StackSettings(of: "shop", at: start)
            record.previewOptions = options
            try transaction.put(record)
        }
        try await addPreview(files(allow: nil), options: options)
        try await round()
        #expect(previewLabels[Self.label] == "10.0.0.0/8")
    }
}
