import GoTemplate
import Platform

/// Values for `{{.Task.Slot}}` and the like in a service's environment, host name and mounts.
///
/// Source: docs.docker.com/engine/reference/commandline/service_create, "Create services using templates".
public struct TaskPlaceholders: Sendable {
    /// A placeholder that stands for nothing.
    public struct Unknown: Error, CustomStringConvertible {
        public let text: String
        public var description: String {
            "unknown placeholder in '\(text.prefix(80))': there are .Service.ID, .Service.Name, .Service.Labels, .Node.ID, "
                + ".Node.Hostname, .Node.Platform.OS, .Node.Platform.Architecture, .Task.ID, .Task.Name and .Task.Slot"
        }
    }

    private let values: [String: String]
    fileprivate let labels: [String: String]
    /// Variables that tell a container which of its node's GPUs and the like it may use, as Docker names them:
    /// `DOCKER_RESOURCE_GPU=GPU-1,GPU-2`.
    let resourceVariables: [String]

    /// - Parameter node: what the task's node says of itself.
    public init(_ task: ClusterTask, nodeID: String, node: NodeDescription?) {
        values = [
            ".Service.ID": task.serviceID, ".Service.Name": task.serviceName, ".Node.ID": nodeID,
            ".Node.Hostname": node?.hostname ?? "", ".Node.Platform.OS": node?.platform.os ?? "",
            ".Node.Platform.Architecture": node?.platform.architecture ?? "", ".Task.ID": task.id,
            ".Task.Name": task.containerName, ".Task.Slot": task.slot.map { "\($0)" } ?? nodeID,
        ]
        labels = task.labels ?? [:]
        let resources = Dictionary(grouping: task.genericResources ?? []) { $0.kind }
        resourceVariables = resources.sorted { $0.key < $1.key }.map { kind, resources in
            let values = resources.map { $0.named?.value ?? "\($0.count)" }
            return "DOCKER_RESOURCE_\(kind.uppercased())=\(values.joined(separator: ","))"
        }
    }

    /// The same values as the fields of a Go template.
    var fields: TemplateValue {
        func record(_ path: String, _ names: [String], with more: [String: TemplateValue] = [:]) -> TemplateValue {
            .record(more.merging(names.map { ($0, TemplateValue.text(values["\(path).\($0)"] ?? "")) }) { $1 })
        }
        return .record([
            "Service": record(
                ".Service", ["ID", "Name"], with: ["Labels": .map(labels.mapValues(TemplateValue.text))]),
            "Node": record(
                ".Node", ["ID", "Hostname"], with: ["Platform": record(".Node.Platform", ["OS", "Architecture"])]),
            "Task": record(".Task", ["ID", "Name", "Slot"]),
        ])
    }

    /// A host name or a path with its placeholders replaced.
    ///
    /// - Throws: `Unknown` for any other `{{`. A mistyped placeholder would give all tasks the same name or folder.
    public func expand(_ text: String) throws(Unknown) -> String {
        let (result, isComplete) = replace(in: text)
        guard isComplete else { throw Unknown(text: text) }
        return result
    }

    /// An environment variable with its placeholders replaced. Any other `{{` stays: many programs take templates of their own.
    public func expand(variable: String) -> String { replace(in: variable).text }

    /// - Returns: the new text, and whether each `{{` began a placeholder.
    private func replace(in text: String) -> (text: String, isComplete: Bool) {
        guard text.contains(byte: "{") else { return (text, true) }
        var (result, isComplete) = ("", true)
        var rest = text[...]
        while !rest.isEmpty {
            let (before, after) = rest.cut(bytes: "}}")
            var literal = rest[..<(after?.startIndex ?? rest.endIndex)]
            var replacement = ""
            if after != nil, let brace = before.lastIndex(byte: "{"),
                before.utf8[..<brace].last == UInt8(ascii: "{"),
                let value = value(before[before.utf8.index(after: brace)...])
            {
                literal = before[..<before.utf8.index(before: brace)]
                replacement = value
            }
            if literal.cut(bytes: "{{").after != nil { isComplete = false }
            result += literal
            result += replacement
            rest = after ?? ""
        }
        return (result, isComplete)
    }

    private func value(_ expression: Substring) -> String? {
        let words = expression.split(whereSeparator: \.isWhitespace).map(String.init)
        if words.count == 1, let value = values[words[0]] { return value }
        let prefix = ".Service.Labels."
        if words.count == 1, words[0].hasPrefix(prefix) {
            return labels[String(words[0].dropFirst(prefix.count))] ?? ""
        }
        // `index .Service.Labels "com.example.name"`, for names with dots.
        if words.count == 3, words[0] == "index", words[1] == ".Service.Labels", words[2].count > 1,
            words[2].hasPrefix("\""), words[2].hasSuffix("\"")
        {
            return labels[String(words[2].dropFirst().dropLast())] ?? ""
        }
        return nil
    }
}

extension ContainerSpec {
    /// The container of one task: placeholders in environment, host name and mounts replaced, and in the command of a CSI plugin.
    public func expanded(for placeholders: TaskPlaceholders) throws(TaskPlaceholders.Unknown) -> ContainerSpec {
        var result = self
        if let hostname { result.hostname = try placeholders.expand(hostname) }
        if !placeholders.resourceVariables.isEmpty { result.env = (env ?? []) + placeholders.resourceVariables }
        for index in (env ?? []).indices { result.env?[index] = placeholders.expand(variable: env?[index] ?? "") }
        // Plugins take the node's name as a flag, and many of their images have no shell.
        if placeholders.labels[Label.csiPlugin.name] != nil {
            result.command = command?.map(placeholders.expand(variable:))
            result.args = args?.map(placeholders.expand(variable:))
        }
        for index in (mounts ?? []).indices {
            result.mounts?[index].target = try placeholders.expand(mounts?[index].target ?? "")
            if let source = mounts?[index].source { result.mounts?[index].source = try placeholders.expand(source) }
        }
        return result
    }
}
