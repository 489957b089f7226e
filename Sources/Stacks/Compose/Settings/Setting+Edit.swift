import Platform
import YAML

/// Changes of a mapping. They leave other values as they are.
extension Setting {
    /// A node as it is written, with its variables and short forms, to be changed and written again.
    init(unread node: YAMLNode, in file: String) {
        let place = Place(file: file, line: node.mark.line)
        switch node.content {
        case .scalar where node.tag == "!reset": self = .reset(at: place)
        case .scalar(let scalar): self.init(.scalar(scalar), at: place)
        case .sequence(let nodes): self.init(.list(nodes.map { Setting(unread: $0, in: file) }), at: place)
        case .mapping(let entries):
            var fields = Fields()
            for entry in entries {
                var value = Setting(unread: entry.value, in: file)
                value.keyLine = entry.key.mark.line
                fields[entry.key.text ?? ""] = value
            }
            self.init(.fields(fields), at: place)
        }
    }

    mutating func set(_ key: String, _ value: Setting?) {
        guard var fields else { return }
        fields[key] = value
        content = .fields(fields)
    }

    mutating func remove(where isRemoved: (_ key: String) -> Bool) {
        for key in fields?.keys ?? [] where isRemoved(key) { set(key, nil) }
    }

    /// - Parameter creating: whether a key without a value gets an empty mapping first.
    mutating func edit(_ key: String, creating: Bool = false, _ edit: (inout Setting) -> Void) {
        guard var value = self[key] ?? (creating ? Setting(.fields(Fields()), at: place) : nil) else { return }
        edit(&value)
        set(key, value)
    }

    /// Filters the list under a key, and removes the key if no entry is left.
    mutating func keep(_ key: String, where isKept: (Setting) -> Bool) {
        guard let kept = self[key]?.list?.filter(isKept) else { return }
        set(key, kept.isEmpty ? nil : Setting(.list(kept), at: place))
    }

    /// Filters a mapping, or a list of `NAME=VALUE`, by the names.
    mutating func keep(_ key: String, named isKept: (String) -> Bool) {
        keep(key, where: { isKept(String(($0.text ?? "").cut(byte: "=").before)) })
        edit(key) { $0.remove { !isKept($0) } }
    }

    /// Changes all texts in it, at any depth.
    mutating func editTexts(_ change: (String) -> String) {
        func edited(_ setting: Setting) -> Setting {
            var result = setting
            result.editTexts(change)
            return result
        }
        switch content {
        case .scalar(let scalar):
            let text = change(scalar.text)
            if !text.hasSameBytes(as: scalar.text) { content = .scalar(YAMLScalar(text, isPlain: false)) }
        case .list(let list): content = .list(list.map(edited))
        case .fields(var fields):
            for (key, value) in fields.entries { fields[key] = edited(value) }
            content = .fields(fields)
        }
    }
}
