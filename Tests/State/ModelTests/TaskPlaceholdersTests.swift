import Platform
import Testing

@testable import Model

@Suite struct TaskPlaceholdersTests {
    private var placeholders: TaskPlaceholders {
        var task = ClusterTask(
            id: "t1", createdAt: .zero, spec: TaskSpec(containerSpec: nil), serviceID: "s1", serviceName: "web", slot: 3
        )
        task.labels = ["tier": "front", "com.example.x": "y"]
        let node = NodeDescription(
            hostname: "host1", platform: .init(architecture: "x86_64", os: "linux"), resources: Resources(),
            engine: EngineDescription(engineVersion: "1", plugins: []))
        return TaskPlaceholders(task, nodeID: "n1", node: node)
    }

    @Test(arguments: [
        ("{{.Service.Name}}-{{ .Task.Slot }}", "web-3"), ("{{.Node.Hostname}}/{{.Node.ID}}", "host1/n1"),
        ("{{.Task.Name}}", "web.3.t1"), ("{{.Service.Labels.tier}}", "front"),
        (#"{{index .Service.Labels "com.example.x"}}"#, "y"), ("A={}", "A={}"), ("", ""),
    ])
    func standForTheirTask(text: String, expected: String) throws {
        #expect(try placeholders.expand(text) == expected)
    }

    @Test(arguments: ["{{", "{{.Task.Slot", "{{}}", "{{.Secret}}", "{{range .Node}}", "{{index .Service.Labels \"}}"])
    func unknownOnesAreRefused(text: String) {
        #expect(throws: TaskPlaceholders.Unknown.self) { try placeholders.expand(text) }
    }

    @Test(arguments: [
        ("backup.{{ .Extension }}", "backup.{{ .Extension }}"), ("{{", "{{"), ("}}{{}}", "}}{{}}"),
        ("{{ .Name }}-{{.Task.Slot}}-{{end}}", "{{ .Name }}-3-{{end}}"), ("{.Task.Slot}}", "{.Task.Slot}}"),
        (#"{"a":{"b":{{.Task.Slot}}}}"#, #"{"a":{"b":3}}"#), ("{{ {{{.Task.Slot}}\u{301}", "{{ {3\u{301}"),
    ])
    func otherTemplatesStayInVariables(text: String, expected: String) throws {
        let container = ContainerSpec(image: "a", env: ["A=\(text)"])
        #expect(try container.expanded(for: placeholders).env == ["A=\(expected)"])
    }

    @Test(arguments: [true, false]) func onlyTheCommandOfACSIPluginHasPlaceholders(isPlugin: Bool) throws {
        let container = ContainerSpec(image: "a", command: ["{{.Node.ID}}"], args: ["--nodeid={{.Node.ID}}"])
        var task = ClusterTask(
            id: "t1", createdAt: .zero, spec: TaskSpec(containerSpec: nil), serviceID: "s1", serviceName: "web", slot: 3
        )
        task.labels = isPlugin ? [Label.csiPlugin.name: "disks"] : [:]
        let expanded = try container.expanded(for: TaskPlaceholders(task, nodeID: "n1", node: nil))
        #expect(expanded.command == (isPlugin ? ["n1"] : container.command))
        #expect(expanded.args == (isPlugin ? ["--nodeid=n1"] : container.args))
    }
}
