import Platform

/// The kinds of copies of a service.
package enum CopyKind: Sendable, CaseIterable {
    /// A service of a preview or a staging stack.
    case preview
    /// A service of a restore test.
    case drill
    /// A service of `backup restore --as`.
    case secondStack
    /// The service of a one-time command.
    case command
}

extension ServiceSpec {
    /// Makes it a copy that the managers, proxies and catalogs cannot take for the original: it has no published ports, and
    /// only the labels that their declarations allow. The caller chooses its name, networks and mounts.
    package mutating func isolate(as copy: CopyKind) {
        func kept(_ labels: [String: String]?) -> [String: String] {
            (labels ?? [:]).filter { Label.declaration(of: $0.key)?.isKept(in: copy) ?? !Label.isReserved($0.key) }
        }
        labels = kept(labels)
        endpointSpec?.ports = nil
        guard var container = taskTemplate.containerSpec else { return }
        container.labels = kept(container.labels).merging(["SERVICE_IGNORE": "true"]) { $1 }
        // A variable for one port would win over that label.
        container.env?.removeAll { variable in
            let words = variable.cut(byte: "=").before.uppercased().split(byte: "_")
            return words.count == 3 && words[0] == "SERVICE" && UInt16(words[1]) != nil && words[2] == "IGNORE"
        }
        taskTemplate.containerSpec = container
    }
}
