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
        connection.values = ["DATABASE_URL": Self.address]
        var variables = connection.storedVariables
        variables[StackConnection.listVariable] = .init(try StackConnection.text(of: [connection]), isSecret: false)
        return variables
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

    @Test func partsAreReadByTheFilesAndOnlyThePasswordIsHidden() throws {
        let services = """
            web: {image: a, environment: {DB_HOST: "${DATABASE_HOST}", DB: "${DATABASE_NAME}", PASS: "${DATABASE_PASSWORD}"}}, \
            cache: {image: a, environment: {TITLE: shop}}
            """
        let stack = try stack(services, variables())
        #expect(joined(stack) == ["web"])
        let web = stack.services.first { $0.key == "web" }?.spec.taskTemplate.containerSpec
        #expect(web?.env?.sorted() == ["DB=shop", "DB_HOST=pg_db"])
        #expect(web?.secrets?.compactMap(\.file?.variable).sorted() == ["DATABASE_URL", "PASS"])
        #expect(stack.settings(naming: ["pg_db"], except: nil).sorted() == ["web (DATABASE_URL)", "web (DB_HOST)"])
    }

    @Test(arguments: ["https://store/token", "postgres://shop:a%2Fb@pg_db/shop"])
    func addressWithoutAPlainPasswordHasNoParts(address: String) {
        var connection = StackConnection(client: "shop", provider: "pg", name: "shop", variable: "DATABASE_URL")
        connection.values = ["DATABASE_URL": address]
        #expect(connection.parts.isEmpty)
    }

    @Test(arguments: [
        ("DB_HOST=postgres", true), ("DB=postgres:5432", true), ("URL=postgres://a:b/c@postgres/shop?ssl=1", true),
        ("URL=jdbc:postgresql://postgres/shop", true), ("DSN=user=a host=postgres", true), ("DB=postgres", false),
        ("URL=postgres://postgres:b@other/postgres", false), ("DB_HOST=postgres.example.com", false),
    ])
    func hostIsFoundOnlyInAddresses(text: String, isNamed: Bool) {
        #expect(ConnectionAddress.isNamed(["postgres"], in: text) == isNamed)
    }

    @Test func damagedAddressYieldsPiecesOfItself() {
        var random = Seeded(1)
        let pieces = ["/", "//", ":", "@", "?", "=", "db", "\u{301}", "é", " "]
        for _ in 0..<2000 {
            let text = (0..<8).map { _ in pieces.randomElement(using: &random) ?? "" }.joined()
            let address = ConnectionAddress(text)
            let parts = [address.user, address.password, address.host, address.port, address.name]
            #expect(parts.joined().utf8.count <= text.utf8.count)
            #expect(!ConnectionAddress.isNamed(["other"], in: text))
        }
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
