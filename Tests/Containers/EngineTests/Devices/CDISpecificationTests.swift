import TestSupport
import Testing

@testable import Engine

struct CDISpecificationTests {
    static let json = """
        {
        \t"cdiVersion": "0.6.0", "kind": "vendor.com/net",
        \t"annotations": {"a": "b"},
        \t"containerEdits": {"env": ["A=1"]},
        \t"devices": [{
        \t\t"name": "card0",
        \t\t"containerEdits": {
        \t\t\t"deviceNodes": [{"path": "/dev/card0", "type": "u", "major": 5, "minor": 7, "fileMode": 432, "permissions": "rw"}],
        \t\t\t"deviceCgroupRules": [{"type": "c", "major": 9, "minor": "any"}],
        \t\t\t"mounts": [{"hostPath": "/lib/a.so", "containerPath": "/lib/a.so", "options": ["ro", "bind"]}],
        \t\t\t"hooks": [{"hookName": "createContainer", "path": "/bin/link", "args": ["link", "-s"], "timeout": 5}],
        \t\t\t"additionalGids": [44]
        \t\t}
        \t}]
        }
        """

    private func read(_ text: String) throws(EngineError) -> CDISpecification {
        try CDISpecification(Array(text.utf8))
    }

    @Test("files are JSON or YAML, with tabs, and as Windows saves them")
    func fileIsRead() throws {
        let windows = "\u{FEFF}" + Self.json.split(separator: "\n").joined(separator: "\r\n")
        for text in [Self.json, windows] {
            let specification = try read(text)
            #expect(specification.kind == "vendor.com/net" && specification.edits.environment == ["A=1"])
            let device = try #require(specification.devices.first)
            #expect(device.name == "card0")
            var node = ContainerEdits.Node(path: "/dev/card0")
            (node.type, node.major, node.minor, node.mode, node.access) = ("c", 5, 7, 0o660, "rw")
            #expect(device.edits.nodes == [node])
            #expect(device.edits.rules == [.init(allow: true, type: "c", major: 9, access: "rwm")])
            #expect(device.edits.mounts.first?.options == ["ro", "bind"])
            #expect(device.edits.hooks.first?.program.args == ["link", "-s"])
            #expect(device.edits.groups == [44])
        }
        let yaml = try read("cdiVersion: 1.0.0\nkind: a.com/b\ndevices:\n- name: 0\n  containerEdits:\n    env: [A=]\n")
        #expect(yaml.devices.map(\.name) == ["0"] && yaml.devices[0].edits.environment == ["A="])
    }

    @Test(
        "damage is named with its line",
        arguments: [
            ("", "the file is empty"), ("{\"kind\": ", "line "), ("[1]", "line 1: the file must be a mapping"),
            ("kind: a.com/b", "line 1: cdiVersion of the file is missing"),
            ("cdiVersion: 2.0.0", "1.1.0 or earlier, not '2.0.0'"), ("cdiVersion: x", "not 'x'"),
            ("cdiVersion: 0.6.0\nkind: gpu", "line 2: kind of the file must be VENDOR/CLASS"),
            ("cdiVersion: 0.6.0\nkind: a.com/b\ndevices: []", "at least one device"),
            ("cdiVersion: 0.6.0\nkind: a.com/b\nmagic: 1", "line 3: unknown key 'magic'"),
            ("cdiVersion: 0.6.0\nkind: a.com/b\ndevices: [{name: 'a b'}]", "letters, digits"),
            ("cdiVersion: 0.6.0\nkind: a.com/b\ndevices: [{name: a}, {name: a}]", "that of two devices"),
        ])
    func damagedFileIsRefused(text: String, problem: String) {
        let error = #expect(throws: EngineError.self) { try read(text) }
        #expect(error?.message.contains(problem) == true, "\(error?.message ?? "")")
    }

    @Test(
        "edits that no runtime takes are refused",
        arguments: [
            ("env: [A]", "NAME=value"), ("env: A=1", "must be a list"), ("deviceNodes: [{path: null}]", "path"),
            ("deviceNodes: [{path: dev/x}]", "absolute path"),
            ("deviceNodes: [{path: /dev/x, type: x}]", "b, c, u or p"),
            ("deviceNodes: [{path: /dev/x, major: -1}]", "whole number from 0"),
            ("deviceNodes: [{path: /dev/x, permissions: rx}]", "some of rwm"),
            ("deviceCgroupRules: [{type: a, major: 1}]", "b or c"), ("mounts: [{hostPath: /a}]", "containerPath"),
            ("hooks: [{hookName: later, path: /a}]", "createContainer"),
            ("hooks: [{hookName: poststop, path: a}]", "absolute"), ("additionalGIDs: [-1]", "group IDs"),
            ("additionalGIDs: [4294967296]", "group IDs"),
        ])
    func impossibleEditsAreRefused(edits: String, problem: String) {
        let text = "cdiVersion: 0.6.0\nkind: a.com/b\ndevices:\n- name: a\n  containerEdits: {\(edits)}"
        let error = #expect(throws: EngineError.self) { try read(text) }
        let message = error?.message ?? ""
        #expect(message.hasPrefix("line 5: ") && message.contains(problem), "\(message)")
    }

    @Test("damaged bytes never trap", arguments: 0..<4)
    func damagedBytes(seed: UInt64) {
        var random = Seeded(seed)
        let bytes = Array(Self.json.utf8)
        #expect(throws: Never.self) { try CDISpecification(bytes) }
        for _ in 0..<500 {
            var damaged = bytes
            for _ in 0..<Int.random(in: 1...4, using: &random) {
                damaged[Int.random(in: 0..<damaged.count, using: &random)] = .random(in: 0...255, using: &random)
            }
            damaged.removeLast(Int.random(in: 0...3, using: &random) * 40)
            if let specification = try? CDISpecification(damaged) { #expect(!specification.devices.isEmpty) }
        }
    }
}
