import Model
import Platform
import TestSupport
import Testing

@Suite struct LabelTests {
    @Test func eachDeclarationIsInExactlyOneTopic() throws {
        let directory = Project.root + "/Sources/State/Model/Labels"
        let lines = try Files.list(directory).flatMap { try Files.readText("\(directory)/\($0)").lines }
        let declarations = lines.count { $0.cut(bytes: ": Label = ").after != nil }
        let names: [String] = Label.topics.flatMap(\.value).map(\.name)
        #expect(names.count == declarations && Set(names).count == names.count)
    }

    @Test(arguments: [
        ("martlet.stack.built", "martlet.stack.built"), ("martlet.stack.other", "martlet.stack.*"),
        ("martlet.stack.option.tmpfs./run", "martlet.stack.option.*"), ("traefik.enable", "traefik.*"),
    ])
    func narrowestDeclarationApplies(key: String, declared: String) {
        #expect(Label.declaration(of: key)?.name == declared)
    }

    @Test(arguments: ["martlet.ssh", "martlet.scale.maximum", "team"])
    func unknownLabelsAndThoseOfOtherObjectsHaveNoEffectOnServices(key: String) {
        #expect(Label.declaration(of: key) == nil)
    }

    @Test(arguments: [
        ("martlet.priority", "100", "101", "0 to 100"), ("martlet.backup", "false", "no", "true or false"),
        ("martlet.csi.type", "node", "", "node, controller or monolith"),
        ("martlet.update.keep", "7d", "8d", "a duration of at most 7d, such as 10m"),
        ("martlet.update.check", "off", "health", "a path such as /health, or off"),
        ("martlet.discovery.max-size", "64m", "0", "a size such as 64m"),
    ])
    func invalidValueIsRefusedAndCountsAsAbsent(key: String, valid: String, invalid: String, expected: String) throws {
        let label = try #require(Label.declaration(of: key))
        #expect(Label.mistake(in: [key: valid]) == nil && label.value(in: [key: valid]) == valid)
        #expect(Label.mistake(in: [key: invalid]) == "the label \(key) must be \(expected), not '\(invalid)'")
        #expect(label.value(in: [key: invalid]) == nil)
    }

    @Test(arguments: CopyKind.allCases) func copyKeepsItsConfinementAndGetsNoTraffic(kind: CopyKind) {
        let kept: [String: String] = ["team": "red", "martlet.allow.from": "none", "martlet.runtime": "runsc"]
        let dropped: [String: String] = ["traefik.enable": "true", "martlet.priority": "90", "martlet.typo": "1"]
        var container = ContainerSpec(image: "db")
        container.labels = kept.merging(dropped) { $1 }
        container.env = ["SERVICE_80_IGNORE=", "A=1"]
        var spec = ServiceSpec(name: "db", labels: container.labels, taskTemplate: TaskSpec(containerSpec: container))
        spec.endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: 80, publishedPort: 8080)])
        spec.isolate(as: kind)
        #expect(spec.labels == kept && spec.endpointSpec?.ports == nil)
        let ignored: [String: String] = kept.merging(["SERVICE_IGNORE": "true"]) { $1 }
        #expect(spec.taskTemplate.containerSpec?.labels == ignored)
        #expect(spec.taskTemplate.containerSpec?.env == ["A=1"])
    }
}
