import Platform

/// A setting that a stack's override changes.
public struct OverriddenSetting: Sendable, Equatable {
    /// Its keys in the project, such as `services`, `web`, `environment` and `MODE`.
    public let path: [String]
    /// The value in one line; nil if the override removes the setting.
    public let value: String?
    /// For a mount, its path in the container.
    public let target: String?
    /// Whether a command or the dashboard has set it, and not the override file.
    public let isFromCommand: Bool
    /// Whether the value that it hides has changed since it was set. That change has no effect.
    public let hidesChange: Bool

    /// The service that it belongs to; nil for a network, a volume, a secret or a config.
    public var service: String? { path.count > 2 && path[0] == "services" ? path[1] : nil }
    /// Its keys below the service or the project, as in `environment.MODE`.
    public var key: String { path.dropFirst(service == nil ? 0 : 2).joined(separator: ".") }

    /// Whether it is a secret, or a variable whose name suggests a password.
    public var isConfidential: Bool {
        path[0] == "secrets"
            || TemplateValues.isCredential(path.last ?? "", value ?? "", by: TemplateValues.secretWords)
    }

    /// The entry for a deployment's report; nil unless it hides a change.
    public func omission(in stack: String) -> Omission? {
        guard hidesChange else { return nil }
        guard isFromCommand, let service else {
            return Omission(
                "the override hides the source's \(path.joined(separator: "."))",
                remedy: "Run 'clusterctl stack edit \(stack)' to remove it from the override")
        }
        return Omission(
            "a value that a command has set hides \(path.joined(separator: "."))",
            remedy: "Run 'clusterctl stack edit \(stack) --service \(service) --unset \(key)'")
    }
}

extension StackOverride {
    /// Lists the settings that it changes, and notes which values they hide.
    ///
    /// - Parameters:
    ///   - source: the project without the override.
    ///   - withFile: the same with the override file, but without the values of commands.
    ///   - result: the project with the whole override.
    public mutating func compare(_ source: Project, withFile: Project, result: Project) -> [OverriddenSetting] {
        let lists = [source, withFile, result].map { $0.settings.leaves() }
        let leaves = lists.map { Dictionary($0.map { ($0.id, $0) }) { first, _ in first } }
        let commands = commandValues.map { ["services", $0.service] + $0.path }
        var seen: Set<String> = []
        var noted: [String: Original] = [:]
        var settings: [OverriddenSetting] = []
        // An image replaces a build only until the source brings another. See `replacements`.
        for leaf in lists[2] + lists[0] where seen.insert(leaf.id).inserted && leaf.path.dropFirst(2).first != "build" {
            let isFromCommand = commands.contains { leaf.path.starts(with: $0) }
            let (hidden, value) = (leaves[isFromCommand ? 1 : 0][leaf.id]?.value, leaves[2][leaf.id]?.value)
            let differs = leaves[0][leaf.id]?.value.line != value?.line
            guard differs || result.overriddenLeaves.contains(leaf.id) else { continue }
            let current = Original(hidden: Self.mark(of: hidden), value: Self.mark(of: value))
            let known = originals?[leaf.id]
            let isJustSet = isEdited && known?.value != current.value
            let hidesChange =
                hidden?.line != value?.line && !isJustSet
                && known.map { $0.hidden != current.hidden } ?? (hidden != nil)
            // An override from version 0.5.0 has no notes, so each value that it hides is reported once.
            noted[leaf.id] =
                hidesChange && originals != nil
                ? Original(hidden: known?.hidden ?? "", value: current.value) : current
            guard differs || hidesChange else { continue }
            settings.append(
                OverriddenSetting(
                    path: leaf.path, value: value?.line,
                    target: leaf.path.last == "volumes" ? leaf.value["target"]?.text : nil,
                    isFromCommand: isFromCommand, hidesChange: hidesChange))
        }
        originals = noted.isEmpty && isEmpty ? nil : noted
        return settings
    }

    /// The absolute path of a relative mount differs between checkouts, so only its last part counts.
    private static func mark(of setting: Setting?) -> String {
        guard var setting else { return "" }
        if setting["type"]?.text == "bind", let name = setting["source"]?.text?.split(byte: "/").last {
            setting.set("source", Setting(String(name), at: setting.place))
        }
        return Digest.mark(of: setting.line)
    }
}
