import Platform
import YAML

/// One mapping of a CDI file, whose keys are all known. Upper and lower case are the same in keys, as in Docker.
struct CDIFields {
    /// As errors name it: `deviceNodes`
    private let name: String
    private let mark: YAMLMark
    private let values: [String: YAMLNode]

    /// - Parameter keys: those that it may have.
    init(_ node: YAMLNode, _ name: String, keys: [String]) throws(EngineError) {
        guard let entries = node.mapping else { throw Self.problem("\(name) must be a mapping", at: node.mark) }
        let known = Set(keys.map { $0.lowercased() })
        var values: [String: YAMLNode] = [:]
        for entry in entries {
            let key = entry.key.text ?? ""
            guard known.contains(key.lowercased()) else {
                throw Self.problem("unknown key '\(key.prefix(40))' in \(name)", at: entry.key.mark)
            }
            if !entry.value.isNull { values[key.lowercased()] = entry.value }
        }
        self.name = name
        self.mark = node.mark
        self.values = values
    }

    func node(_ key: String) -> YAMLNode? { values[key.lowercased()] }

    /// Nil if there is none, or it is empty. Numbers are text too: the name of a device may be `0`.
    func text(_ key: String) throws(EngineError) -> String? {
        guard let node = node(key) else { return nil }
        guard let text = node.text else { throw error(key, "must be text") }
        return text.isEmpty ? nil : text
    }

    func requiredText(_ key: String) throws(EngineError) -> String {
        guard let text = try text(key) else { throw error(key, "is missing") }
        return text
    }

    /// - Throws: where it does not begin with a slash.
    func path(_ key: String) throws(EngineError) -> String {
        let path = try requiredText(key)
        guard path.hasPrefix(bytes: "/") else {
            throw error(key, "must be an absolute path, not '\(path.prefix(200))'")
        }
        return path
    }

    func integer(_ key: String, in range: ClosedRange<Int64>) throws(EngineError) -> Int64? {
        guard let node = node(key) else { return nil }
        guard let number = node.integer, range.contains(number) else {
            throw error(key, "must be a whole number from \(range.lowerBound) to \(range.upperBound)")
        }
        return number
    }

    /// Empty if there is none.
    func list(_ key: String) throws(EngineError) -> [YAMLNode] {
        guard let node = node(key) else { return [] }
        guard let list = node.sequence else { throw error(key, "must be a list") }
        return list
    }

    func texts(_ key: String) throws(EngineError) -> [String] {
        var texts: [String] = []
        for node in try list(key) {
            guard let text = node.text else { throw error(key, "must be a list of strings") }
            texts.append(text)
        }
        return texts
    }

    /// Variables of a program, each as `NAME=value`.
    func variables(_ key: String) throws(EngineError) -> [String] {
        let variables = try texts(key)
        for variable in variables where !variable.contains(byte: "=") || variable.hasPrefix(bytes: "=") {
            throw error(key, "must have entries such as NAME=value, not '\(variable.prefix(80))'")
        }
        return variables
    }

    /// An error about the value of a key, or about its absence.
    func error(_ key: String, _ problem: String) -> EngineError {
        Self.problem("\(key) of \(name) \(problem)", at: node(key)?.mark ?? mark)
    }

    private static func problem(_ text: String, at mark: YAMLMark) -> EngineError {
        EngineError(.invalid, "line \(mark.line): \(text)")
    }
}
