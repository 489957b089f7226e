import Model
import Platform
import Testing

@Suite struct FileTemplateTests {
    private func render(_ text: String) throws -> String {
        var container = ContainerSpec(image: "web:1")
        container.env = ["SLOT={{.Task.Slot}}"]
        container.secrets = [FileReference(secretID: "s1", secretName: "db", file: .init(name: "password"))]
        let task = ClusterTask(
            id: "t1", createdAt: .zero, spec: TaskSpec(containerSpec: container), serviceID: "v1", serviceName: "web",
            slot: 3)
        let contents = ["s1": Array("hidden{{.Task.ID}}".utf8), "s2": Array("other".utf8)]
        let bytes = try FileTemplate(Array(text.utf8), name: "site").render(
            for: container, TaskPlaceholders(task, nodeID: "n1", node: nil), contents: contents)
        return String(decoding: bytes, as: UTF8.self)
    }

    @Test func templateReadsItsTaskAndInsertsSecretsAsText() throws {
        #expect(try render(#"{{ .Service.Name }} {{env "SLOT"}} {{secret "password"}}"#) == "web 3 hidden{{.Task.ID}}")
    }

    @Test func textOutsideActionsIsUnchanged() throws {
        let text = "\u{feff}a\\n\t\r\né \r\n"
        #expect(try Array(render(text).utf8) == Array(text.utf8))
    }

    @Test(arguments: [#"{{secret "s2"}}"#, #"{{config "password"}}"#, #"{{secret (secret "password")}}"#])
    func fileThatTheServiceLacksIsAnErrorWithoutSecretData(text: String) {
        #expect { try render(text) } throws: { "\($0)".contains("the service has no") && !"\($0)".contains("hidden") }
    }
}
