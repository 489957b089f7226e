import Platform
import YAML

/// Reading the edits of a CDI file.
extension ContainerEdits {
    private static let keys = [
        "env", "deviceNodes", "deviceCgroupRules", "netDevices", "mounts", "hooks", "intelRdt", "additionalGIDs",
    ]
    private static let numbers: ClosedRange<Int64> = 0...Int64(UInt32.max)
    private static let events: Set<String> = [
        "prestart", "createRuntime", "createContainer", "startContainer", "poststart", "poststop",
    ]

    /// No changes if there is no value.
    init(_ node: YAMLNode?) throws(EngineError) {
        self.init()
        guard let node else { return }
        let fields = try CDIFields(node, "containerEdits", keys: Self.keys)
        environment = try fields.variables("env")
        for node in try fields.list("deviceNodes") { nodes.append(try Self.node(node)) }
        for node in try fields.list("deviceCgroupRules") { rules.append(try Self.rule(node)) }
        for node in try fields.list("mounts") { mounts.append(try Self.mount(node)) }
        for node in try fields.list("hooks") { hooks.append(try Self.hook(node)) }
        for node in try fields.list("additionalGIDs") {
            guard let group = node.integer.flatMap({ UInt32(exactly: $0) }) else {
                throw fields.error("additionalGIDs", "must be a list of group IDs")
            }
            groups.append(group)
        }
        if fields.node("intelRdt") != nil {
            refusal = "containers of this node cannot have shares of the CPU's cache (intelRdt)"
        }
        if try !fields.list("netDevices").isEmpty {
            refusal = "containers of this node cannot have network interfaces of the host (netDevices)"
        }
    }

    private static func node(_ node: YAMLNode) throws(EngineError) -> Node {
        let fields = try CDIFields(
            node, "deviceNodes",
            keys: ["path", "hostPath", "type", "major", "minor", "fileMode", "permissions", "uid", "gid"])
        var result = Node(path: try fields.path("path"))
        result.hostPath = try fields.text("hostPath")
        if let type = try fields.text("type") {
            guard ["b", "c", "u", "p"].contains(type) else {
                throw fields.error("type", "must be b, c, u or p, not '\(type.prefix(40))'")
            }
            // Both are character devices.
            result.type = type == "u" ? "c" : type
        }
        result.major = try fields.integer("major", in: numbers)
        result.minor = try fields.integer("minor", in: numbers)
        result.mode = try fields.integer("fileMode", in: numbers).map { UInt32($0) & 0o7777 }
        result.userID = try fields.integer("uid", in: numbers).map { UInt32($0) }
        result.groupID = try fields.integer("gid", in: numbers).map { UInt32($0) }
        let permissions = try fields.text("permissions")
        result.access = try permissions == "none" ? "" : access(permissions, in: fields)
        return result
    }

    private static func rule(_ node: YAMLNode) throws(EngineError) -> RuntimeResources.Device {
        let fields = try CDIFields(node, "deviceCgroupRules", keys: ["type", "major", "minor", "permissions"])
        let type = try fields.requiredText("type")
        guard ["b", "c"].contains(type) else { throw fields.error("type", "must be b or c, not '\(type.prefix(40))'") }
        guard let major = try fields.integer("major", in: 1...numbers.upperBound) else {
            throw fields.error("major", "is missing")
        }
        let isAny = fields.node("minor")?.text == "any"
        let minor: Int64? = try isAny ? nil : fields.integer("minor", in: numbers) ?? 0
        return RuntimeResources.Device(
            allow: true, type: type, major: major, minor: minor,
            access: try access(fields.text("permissions"), in: fields))
    }

    private static func access(_ text: String?, in fields: CDIFields) throws(EngineError) -> String {
        guard let text else { return "rwm" }
        guard text.utf8.allSatisfy({ "rwm".utf8.contains($0) }) else {
            throw fields.error("permissions", "must be some of rwm, not '\(text.prefix(40))'")
        }
        return text
    }

    private static func mount(_ node: YAMLNode) throws(EngineError) -> Mount {
        let fields = try CDIFields(node, "mounts", keys: ["hostPath", "containerPath", "type", "options"])
        return Mount(
            source: try fields.requiredText("hostPath"), target: try fields.path("containerPath"),
            type: try fields.text("type"), options: try fields.texts("options"))
    }

    private static func hook(_ node: YAMLNode) throws(EngineError) -> Hook {
        let fields = try CDIFields(node, "hooks", keys: ["hookName", "path", "args", "env", "timeout"])
        let event = try fields.requiredText("hookName")
        guard events.contains(event) else {
            throw fields.error("hookName", "must be one of \(events.sorted().joined(separator: ", "))")
        }
        let arguments = try fields.texts("args")
        let environment = try fields.variables("env")
        return Hook(
            event: event,
            program: RuntimeConfiguration.Hook(
                path: try fields.path("path"), args: arguments.isEmpty ? nil : arguments,
                env: environment.isEmpty ? nil : environment,
                timeout: try fields.integer("timeout", in: 1...Int64(Int32.max))))
    }
}
