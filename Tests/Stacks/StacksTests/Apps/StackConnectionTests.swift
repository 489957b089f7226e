import Compose
import Model
import Platform
import TestSupport
import Testing

@testable import Stacks

@Suite struct StackConnectionTests: PushedFiles {
    private static let address = "postgres://shop:hunter2@pg_db/shop"

    private func variables(client: String = "shop", services: [String]? = nil) throws -> [String: StackSettings
        .Variable]
    {
        var connection = StackConnection(client: client, provider: "pg", name: "shop", variable: "DATABASE_URL")
        connection.network = "pg_default"
        connection.variables = ["DATABASE_URL"]
        connection.services = services
        return [
            "DATABASE_URL": .init(Self.address, isSecret: true),
            StackConnection.listVariable: .init(try StackConnection.text(of: [connection]), isSecret: false),
        ]
    }

    private func stack(_ services: String, _ variables: [String: StackSettings.Variable], isPreview: Bool = false)
        throws -> Stack
    {
        let files = ["compose.yaml": "services: {\(services)}"]
        return try project(files, variables: isPreview ? [:] : variables, isPreview: isPreview) {
            $0.stack.variables = variables
        }.stack
    }

    private func joined(_ stack: Stack) -> [String] {
        stack.services.filter { $0.spec.attachedNetworks.contains { $0.target == "pg_default" } }.map(\.key).sorted()
    }

    @Test func serviceGetsTheAddressAsASecretAndTheNetworkWithoutAliases() throws {
        let stack = try stack("web: {image: a, environment: {DATABASE_URL: old}}", variables())
        let spec = stack.services[0].spec
        #expect(spec.taskTemplate.containerSpec?.env == nil)
        #expect(spec.taskTemplate.containerSpec?.secrets?.map(\.file?.variable) == ["DATABASE_URL"])
        #expect(stack.files.map(\.spec.data?.bytes) == [Array(Self.address.utf8)])
        #expect(spec.attachedNetworks.map(\.target) == ["shop_default", "pg_default"])
        #expect(spec.attachedNetworks.last?.aliases ?? [] == [])
        #expect(stack.networks.filter(\.isExternal).map(\.name) == ["pg_default"])
    }

    @Test func onlyServicesThatUseTheVariableAreConnected() throws {
        let services = """
            web: {image: a, environment: {DATABASE_URL: old}}, job: {image: a, environment: {DB: "${DATABASE_URL}"}}, cache: {image: a}
            """
        let stack = try stack(services, variables())
        #expect(joined(stack) == ["job", "web"])
        let job = stack.services.first { $0.key == "job" }?.spec
        #expect(job?.connectedVariables.map(\.variable) == ["DATABASE_URL", "DB"])
    }

    @Test func allServicesWithANetworkAreConnectedUnlessSomeAreNamed() throws {
        let services = "web: {image: a}, job: {image: a}, alone: {image: a, network_mode: none}"
        #expect(joined(try stack(services, variables())) == ["job", "web"])
        #expect(joined(try stack(services, variables(services: ["job"]))) == ["job"])
    }

    @Test func mainServiceJoinsTheNetworkForItsSidecar() throws {
        let services = #"web: {image: a}, side: {image: a, network_mode: "service:web"}"#
        #expect(joined(try stack(services, variables(services: ["side"]))) == ["web"])
    }

    @Test(arguments: [true, false])
    func previewOrStackWithCopiedVariablesIsNotConnected(isPreview: Bool) throws {
        let stack = try stack("web: {image: a}", variables(client: isPreview ? "pr" : "other"), isPreview: isPreview)
        #expect(stack.networks.count == 1 && stack.files.isEmpty)
    }

    @Test func invalidListFailsTheDeployment() {
        let error = #expect(throws: ComposeError.self) {
            try stack("web: {image: a}", [StackConnection.listVariable: .init("[{", isSecret: false)])
        }
        #expect(error?.description.contains("stack env unset shop MARTLET_CONNECTIONS") == true)
    }
}
