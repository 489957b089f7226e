import Platform
import YAML

/// Turns the values of one file into settings: replaces variables, writes short forms out, and refuses keys that do not exist.
struct SettingReader {
    /// As users are shown it.
    let file: String
    let folders: Folders
    var interpolation: Interpolation
    /// See `ProjectSources.origins`.
    var origins: [Place: Place] = [:]
    private(set) var notices: [Notice] = []
    /// The names of the variables in the settings of builds.
    private(set) var buildVariableNames: Set<String> = []

    init(file: String, folders: Folders, interpolation: Interpolation) {
        self.file = file
        self.folders = folders
        self.interpolation = interpolation
    }

    private func origin(of node: YAMLNode) -> Place {
        let place = Place(file: file, line: node.mark.line)
        return origins[place] ?? place
    }

    /// - Parameter path: the keys above the value, for messages: `services.web.ports`.
    mutating func read(_ node: YAMLNode, as shape: Shape, _ path: String = "") throws(ComposeError) -> Setting {
        let place = origin(of: node)
        if node.tag == "!reset" { return .reset(at: place) }
        var setting = Setting(
            try content(node, shape, path, place), change: node.tag == "!override" ? .override : nil, at: place)
        if path.hasSuffix(".image"), let text = node.text {
            setting.tagVariables = interpolation.tagVariables(of: text)
        }
        return setting
    }

    private mutating func content(
        _ node: YAMLNode, _ shape: Shape, _ path: String, _ place: Place
    ) throws(ComposeError) -> Setting.Content {
        switch shape {
        case .value:
            return .scalar(try scalar(node, path, place))
        case .path:
            let text = try scalar(node, path, place).text
            return .scalar(YAMLScalar(folders.resolve(text), isPlain: false))
        case .anything:
            return try anything(node, path, place)
        case .command, .test:
            // That of the image. An empty list is none.
            if node.isNull { return .scalar(YAMLScalar("", isPlain: true)) }
            return .list(try command(node, shape, path, place))
        case .pairs:
            return .fields(try pairs(node, path, place))
        case .buildContexts:
            var fields = try pairs(node, path, place)
            for (name, value) in fields.entries {
                guard let text = value.text, !text.hasPrefix(bytes: StackBuild.servicePrefix) else { continue }
                fields[name]?.content = .scalar(YAMLScalar(folders.resolve(text), isPlain: false))
            }
            return .fields(fields)
        case .mapping(let shapes, let short):
            return .fields(try mapping(node, shapes, short, path, place))
        case .driver:
            return .fields(try mapping(node, Shape.driverFields, [], path, place))
        case .named(let shape, let listed):
            return .fields(try named(node, shape, listed, path, place))
        case .list(let shape, let entries):
            return .list(try list(node, shape, entries, path, place))
        }
    }

    private mutating func scalar(
        _ node: YAMLNode, _ path: String, _ place: Place
    ) throws(ComposeError) -> YAMLScalar {
        guard case .scalar(let scalar) = node.content else {
            throw ComposeError("\(path) must be one value, not a \(node.kind)", at: place)
        }
        let text = try expand(scalar.text, at: place)
        if scalar.text.contains(byte: "$"), path.split(byte: ".").dropFirst(2).contains("build") {
            buildVariableNames.formUnion(interpolation.variables(in: scalar.text))
        }
        // The value of a variable is a string, even if it looks like a number, a boolean or null.
        return text.hasSameBytes(as: scalar.text) ? scalar : YAMLScalar(text, isPlain: false)
    }

    private mutating func expand(_ text: String, at place: Place) throws(ComposeError) -> String {
        do {
            let result = try interpolation.expand(text)
            for name in interpolation.missing {
                notices.append(Notice("the variable \(name) has no value, so it becomes empty", at: place))
            }
            return result
        } catch {
            throw ComposeError(error.message, at: place)
        }
    }

    private mutating func anything(
        _ node: YAMLNode, _ path: String, _ place: Place
    ) throws(ComposeError) -> Setting.Content {
        switch node.content {
        case .scalar: return .scalar(try scalar(node, path, place))
        case .sequence(let nodes):
            var list: [Setting] = []
            for node in nodes { list.append(try read(node, as: .anything, path)) }
            return .list(list)
        case .mapping(let entries):
            var fields = Fields()
            for entry in entries { fields[try key(entry, path)] = try read(entry.value, as: .anything, path) }
            return .fields(fields)
        }
    }

    private mutating func command(
        _ node: YAMLNode, _ shape: Shape, _ path: String, _ place: Place
    ) throws(ComposeError) -> [Setting] {
        if let nodes = node.sequence {
            var words: [Setting] = []
            for node in nodes { words.append(try read(node, as: .value, path)) }
            return words
        }
        let text = try scalar(node, path, place).text
        if case .test = shape { return ["CMD-SHELL", text].map { Setting($0, at: place) } }
        guard let words = CommandWords.split(text) else {
            throw ComposeError("\(path): a quote is not closed", at: place)
        }
        return words.map { Setting($0, at: place) }
    }

    private mutating func pairs(_ node: YAMLNode, _ path: String, _ place: Place) throws(ComposeError) -> Fields {
        var fields = Fields()
        for entry in node.mapping ?? [] { fields[try key(entry, path)] = try read(entry.value, as: .value, path) }
        for node in node.sequence ?? [] {
            let entry = try read(node, as: .value, path)
            let (name, value) = (entry.text ?? "").cut(byte: "=")
            fields[String(name)] =
                value.map { Setting(String($0), at: entry.place) }
                ?? Setting(.scalar(YAMLScalar("", isPlain: true)), at: entry.place)
        }
        if node.mapping == nil, node.sequence == nil, !node.isNull {
            throw ComposeError("\(path) must be a mapping, or a list of NAME=VALUE", at: place)
        }
        return fields
    }

    private mutating func mapping(
        _ node: YAMLNode, _ shapes: [String: Shape], _ short: [String], _ path: String, _ place: Place
    ) throws(ComposeError) -> Fields {
        var fields = Fields()
        if node.isNull { return fields }
        guard let entries = node.mapping else {
            guard !short.isEmpty, node.scalar != nil else {
                throw ComposeError(
                    "\(path.isEmpty ? "the file" : path) must be a mapping, not a \(node.kind)", at: place)
            }
            for key in short { fields[key] = try read(node, as: shapes[key] ?? .value, "\(path).\(key)") }
            return fields
        }
        for entry in entries {
            let key = try key(entry, path)
            let below = path.isEmpty ? key : "\(path).\(key)"
            guard let shape = shapes[key] else {
                if key.hasPrefix(bytes: "x-") { continue }
                let near = Suggestion.nearest(to: key, among: Array(shapes.keys)).map { ". Did you mean \($0)?" } ?? ""
                throw ComposeError("unknown key \(below)\(near)", at: origin(of: entry.key))
            }
            fields[key] = try read(entry.value, as: shape, below)
        }
        return fields
    }

    private mutating func named(
        _ node: YAMLNode, _ shape: Shape, _ listed: KeyValuePairs<String, String?>?, _ path: String, _ place: Place
    ) throws(ComposeError) -> Fields {
        var fields = Fields()
        if node.isNull { return fields }
        if let listed, let names = node.sequence {
            for name in names {
                let name = try read(name, as: .value, path)
                fields[name.text ?? ""] = Setting(listed, at: name.place)
            }
            return fields
        }
        guard let entries = node.mapping else {
            throw ComposeError("\(path) must be a mapping\(listed == nil ? "" : " or a list of names")", at: place)
        }
        for entry in entries {
            let name = try key(entry, path)
            var value = try read(entry.value, as: shape, "\(path).\(name)")
            // A service or network begins where its name stands.
            value.place = origin(of: entry.key)
            fields[name] = value
        }
        return fields
    }

    private mutating func list(
        _ node: YAMLNode, _ shape: Shape, _ entries: Shape.Entries, _ path: String, _ place: Place
    ) throws(ComposeError) -> [Setting] {
        if node.isNull { return [] }
        if case .hosts = entries, let mapping = node.mapping {
            return try hosts(mapping, path)
        }
        var list: [Setting] = []
        for node in node.sequence ?? [node] {
            if node.scalar != nil, entries.hasShortForm {
                let text = try read(node, as: .value, path)
                list += try written(out: text, entries, path)
            } else {
                list.append(completed(try read(node, as: shape, path), entries))
            }
        }
        return Setting.unique(list, entries)
    }

    private mutating func hosts(_ entries: [YAMLNode.Entry], _ path: String) throws(ComposeError) -> [Setting] {
        var hosts: [Setting] = []
        for entry in entries {
            let name = try key(entry, path)
            for address in entry.value.sequence ?? [entry.value] {
                let address = try read(address, as: .value, path)
                hosts.append(Setting("\(name)=\(address.text ?? "")", at: address.place))
            }
        }
        return hosts
    }

    private func key(_ entry: YAMLNode.Entry, _ path: String) throws(ComposeError) -> String {
        guard let text = entry.key.text else {
            throw ComposeError("a key in \(path) is not text", at: origin(of: entry.key))
        }
        return text
    }
}

extension YAMLNode {
    fileprivate var kind: String {
        switch content {
        case .scalar: "single value"
        case .sequence: "list"
        case .mapping: "mapping"
        }
    }
}
