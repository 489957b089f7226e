import Platform

/// How the settings of a later file meet those of an earlier one. Sources: compose-spec, 13-merge.md; compose-go, override.
extension Setting {
    /// The result of writing this setting after another one; nil if it resets that.
    ///
    /// - Parameter keepsChanges: whether `!reset` and `!override` stay in it, for another merge.
    func merged(over earlier: Setting?, as shape: Shape, keepsChanges: Bool = false) -> Setting? {
        if change == .reset { return keepsChanges ? self : nil }
        let earlier = change == .override || earlier?.change == .reset ? nil : earlier
        var result = self
        result.change = keepsChanges ? change : nil
        switch (shape, content) {
        case (.mapping(let shapes, _), .fields(let own)):
            result.content = .fields(Self.merge(own, over: earlier?.fields, keepsChanges) { shapes[$0] ?? .anything })
        case (.driver, .fields(let own)):
            let isOther = Set([self["driver"]?.text, earlier?["driver"]?.text].compactMap(\.self)).count > 1
            result.content = .fields(
                Self.merge(own, over: isOther ? nil : earlier?.fields, keepsChanges) {
                    Shape.driverFields[$0] ?? .value
                })
        case (.named(let shape, _), .fields(let own)):
            result.content = .fields(Self.merge(own, over: earlier?.fields, keepsChanges) { _ in shape })
        case (.pairs, .fields(let own)), (.buildContexts, .fields(let own)):
            // A name without a value replaces the earlier value too, as an empty command does.
            result.content = .fields(Self.merge(own, over: earlier?.fields, keepsChanges) { _ in .command })
        case (.anything, .fields(let own)):
            result.content = .fields(Self.merge(own, over: earlier?.fields, keepsChanges) { _ in .anything })
        case (.anything, .list(let own)):
            if let former = earlier?.list { result.content = .list(Self.unique(former + own, .plain)) }
        case (.value, .scalar), (.anything, .scalar):
            if isNull, let earlier { return earlier }
        case (.list(let shape, .pools), .list(let own)) where !own.isEmpty:
            // The later file decides which subnets there are.
            result.content = .list(
                own.compactMap { pool in
                    let former = earlier?.list?.first { $0.identity(as: .pools) == pool.identity(as: .pools) }
                    return pool.merged(over: former, as: shape, keepsChanges: keepsChanges)
                })
        case (.list(let shape, let entries), .list(let own)):
            let own = own.compactMap { $0.merged(over: nil, as: shape, keepsChanges: keepsChanges) }
            result.content = .list(Self.unique((earlier?.list ?? []) + own, entries))
        default: break
        }
        return result
    }

    private static func merge(
        _ own: Fields, over earlier: Fields?, _ keepsChanges: Bool, _ shape: (String) -> Shape
    ) -> Fields {
        var fields = earlier ?? Fields()
        for (key, value) in own.entries {
            fields[key] = value.merged(over: fields[key], as: shape(key), keepsChanges: keepsChanges)
        }
        return fields
    }

    /// The entries without those that a later one replaces; it takes the place of the first.
    static func unique(_ list: [Setting], _ entries: Shape.Entries) -> [Setting] {
        var places: [String: Int] = [:]
        var result: [Setting] = []
        for entry in list {
            let identity = entry.identity(as: entries)
            if let place = places[identity] {
                result[place] = entry
            } else {
                places[identity] = result.count
                result.append(entry)
            }
        }
        return result
    }

    /// Equal for two entries of a list if the later one replaces the earlier one.
    func identity(as entries: Shape.Entries) -> String {
        func field(_ key: String) -> String? { self[key]?.text }
        func plain(_ path: String) -> String { path.split(byte: "/").joined(separator: "/") }
        switch entries {
        case .ports:
            let parts = [field("host_ip") ?? "0.0.0.0", field("target"), field("published"), field("protocol")]
            return parts.map { $0 ?? "" }.joined(separator: "\n")
        case .volumes: return plain(field("target") ?? "")
        case .devices: return field("target") ?? field("source") ?? ""
        case .files(let folder):
            if field("target") == nil, let variable = field("env") { return "$" + variable }
            let target = field("target") ?? field("source") ?? ""
            return plain(target.hasPrefix(bytes: "/") ? target : "\(folder)/\(target)")
        case .environmentFiles: return field("path") ?? ""
        case .tmpfs: return plain(String((text ?? "").cut(byte: ":").before))
        case .pools: return field("subnet") ?? ""
        case .plain, .hosts: return text ?? YAMLWriter.text(of: self)
        }
    }
}
