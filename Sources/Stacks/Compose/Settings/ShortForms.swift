import DockerAPI
import Platform
import YAML

extension Shape.Entries {
    /// Whether one text stands for an entry that is a mapping.
    var hasShortForm: Bool {
        switch self {
        case .ports, .volumes, .devices, .hosts: true
        case .plain, .files, .environmentFiles, .tmpfs, .pools: false
        }
    }
}

/// The short forms of entries, written out.
extension SettingReader {
    func written(out entry: Setting, _ entries: Shape.Entries, _ path: String) throws(ComposeError) -> [Setting] {
        let text = entry.text ?? ""
        switch entries {
        case .ports: return try ports(text, at: entry.place)
        case .volumes: return [try volume(text, path, at: entry.place)]
        case .devices:
            // Its name may have colons.
            if CDIDeviceName(text) != nil { return [Setting(["source": text], at: entry.place)] }
            let parts = text.split(byte: ":", omittingEmptySubsequences: false).map(String.init)
            guard parts.count <= 3, !parts[0].isEmpty else {
                throw ComposeError("\(path): '\(text)' must be HOST[:CONTAINER[:rwm]]", at: entry.place)
            }
            return [
                Setting(
                    [
                        "source": parts[0], "target": parts.count > 1 ? parts[1] : nil,
                        "permissions": parts.count > 2 ? parts[2] : nil,
                    ], at: entry.place)
            ]
        case .hosts:
            let (name, address) = text.cut(byte: text.contains(byte: "=") ? "=" : ":")
            guard let address, !name.isEmpty else {
                throw ComposeError("\(path): '\(text)' must be NAME=ADDRESS", at: entry.place)
            }
            return [Setting("\(name)=\(address)", at: entry.place)]
        case .plain, .files, .environmentFiles, .tmpfs, .pools: return [entry]
        }
    }

    /// Adds the defaults of an entry's long form.
    func completed(_ entry: Setting, _ entries: Shape.Entries) -> Setting {
        guard var fields = entry.fields else { return entry }
        switch entries {
        case .volumes:
            if fields["type"]?.text == "bind", let source = fields["source"], let path = source.text {
                fields["source"] = Setting(folders.resolve(path), at: source.place)
                fields["source"]?.wasRelative = !path.hasPrefix(bytes: "/")
                fields["source"]?.wasInHome = path == "~" || path.hasPrefix(bytes: "~/")
            }
        case .ports: fields["protocol"] = fields["protocol"] ?? Setting("tcp", at: entry.place)
        default: break
        }
        var entry = entry
        entry.content = .fields(fields)
        return entry
    }

    /// `[[ADDRESS:]PUBLISHED:]TARGET[/PROTOCOL]`, with ranges. Ranges of the same length are written out port by port. A range for one
    /// target stays: a free port of it is chosen later.
    private func ports(_ text: String, at place: Place) throws(ComposeError) -> [Setting] {
        let (numbers, transport) = text.cut(byte: "/")
        var parts = numbers.split(byte: ":", omittingEmptySubsequences: false).map(String.init)
        let targets = try range(parts.removeLast(), in: text, at: place)
        var published: PortRange?
        // Without a published port, or with 0, the managers choose one.
        if let last = parts.popLast(), !last.isEmpty, last != "0" { published = try range(last, in: text, at: place) }
        guard published == nil || published?.count == targets.count || targets.count == 1 else {
            throw ComposeError("port '\(text)': both ranges must have the same length", at: place)
        }
        guard targets.count <= PortRange.longest else {
            throw ComposeError(
                "port '\(text)': a range can have at most \(PortRange.longest) container ports", at: place)
        }
        // An IPv6 address has colons of its own.
        var address = parts.joined(separator: ":")
        if address.hasPrefix(bytes: "["), address.hasSuffix("]") { address = String(address.dropFirst().dropLast()) }
        return targets.numbers.enumerated().map { offset, target in
            let port = published.map { targets.count == 1 ? $0.text : "\($0.numbers.lowerBound + UInt32(offset))" }
            return Setting(
                [
                    "target": "\(target)", "published": port, "protocol": transport.map(String.init) ?? "tcp",
                    "host_ip": address.isEmpty ? nil : address,
                ], at: place)
        }
    }

    private func range(_ text: String, in whole: String, at place: Place) throws(ComposeError) -> PortRange {
        guard let range = PortRange(text), range.numbers.lowerBound > 0 else {
            throw ComposeError(
                "port '\(whole)': '\(text)' is not a port from 1 to 65535, nor a range of ports", at: place)
        }
        return range
    }

    /// `[SOURCE:]TARGET[:OPTION,...]`.
    private func volume(_ text: String, _ path: String, at place: Place) throws(ComposeError) -> Setting {
        let parts = text.split(byte: ":", omittingEmptySubsequences: false).map(String.init)
        guard (1...3).contains(parts.count), parts.allSatisfy({ !$0.isEmpty }) else {
            throw ComposeError("\(path): '\(text)' must be [SOURCE:]TARGET[:ro]", at: place)
        }
        guard parts.count > 1 else { return Setting(["type": "volume", "target": text], at: place) }
        let isPath = [".", "/", "~"].contains { parts[0].hasPrefix(bytes: $0) }
        var volume = Fields()
        volume["type"] = Setting(isPath ? "bind" : "volume", at: place)
        volume["source"] = Setting(parts[0], at: place)
        volume["target"] = Setting(parts[1], at: place)
        for option in parts.count > 2 ? parts[2].split(byte: ",").map(String.init) : [] {
            switch option {
            case "ro": volume["read_only"] = Setting(.scalar(YAMLScalar("true", isPlain: true)), at: place)
            case "rw": break
            case "nocopy": volume["volume"] = Setting(["nocopy": "true"], at: place)
            case "z", "Z": volume["bind"] = Setting(["selinux": option], at: place)
            case "private", "rprivate", "shared", "rshared", "slave", "rslave":
                volume["bind"] = Setting(["propagation": option], at: place)
            case "cached", "delegated", "consistent": volume["consistency"] = Setting(option, at: place)
            default: throw ComposeError("\(path): unknown option '\(option)' in '\(text)'", at: place)
            }
        }
        return completed(Setting(.fields(volume), at: place), .volumes)
    }
}
