import APIClient
package import Compose
package import Model

/// Translates between the names and the IDs of the networks, secrets and configs that services refer to.
package struct ObjectNames {
    private let networks: [String: String]
    private let secrets: StoredFiles
    private let configs: StoredFiles

    init(_ state: StackState) {
        networks = state.networks.namesByID
        secrets = state.files(.secret)
        configs = state.files(.config)
    }

    func files(_ kind: FileKind) -> StoredFiles { kind == .secret ? secrets : configs }

    /// The specification with networks by name instead of ID, and with the newest version of secrets and configs that are updated by
    /// themselves.
    func naming(_ spec: ServiceSpec) -> ServiceSpec {
        var spec = spec.naming(networks)
        for kind in [FileKind.secret, .config] {
            kind.rename(inRoutesOf: &spec) { files(kind).versions(of: $0).last?.spec.name ?? $0 }
            guard var container = spec.taskTemplate.containerSpec else { continue }
            let references = kind.references(container).map { reference in
                guard reference.id == nil, let newest = files(kind).versions(of: reference.name ?? "").last else {
                    return reference
                }
                return kind.reference(nil, newest.spec.name, reference.file)
            }
            kind.set(references, in: &container)
            spec.taskTemplate.containerSpec = container
        }
        return spec
    }

    /// The spec of a running service as a release has it: without IDs, and without what the managers fill in.
    func portable(_ running: ServiceSpec) -> ServiceSpec {
        var spec = running.naming(networks)
        spec.taskTemplate.forceUpdate = nil
        guard var container = spec.taskTemplate.containerSpec else { return spec }
        for kind in [FileKind.secret, .config] {
            kind.set(kind.references(container).map { kind.reference(nil, $0.name ?? "", $0.file) }, in: &container)
        }
        spec.taskTemplate.containerSpec = container
        return spec
    }

    /// The spec with the IDs of its secrets and configs.
    ///
    /// - Parameter unknown: `StackFile.key` of the files that keep only their names.
    package func findingFiles(of spec: ServiceSpec, except unknown: Set<String> = []) throws -> ServiceSpec {
        var spec = spec
        guard var container = spec.taskTemplate.containerSpec else { return spec }
        for kind in [FileKind.secret, .config] {
            let references = try kind.references(container).map { reference in
                guard reference.id == nil, !unknown.contains("\(kind.rawValue) \(reference.name ?? "")") else {
                    return reference
                }
                let file = try files(kind).find(reference.name ?? "")
                return kind.reference(file.id, file.spec.name, reference.file)
            }
            kind.set(references, in: &container)
        }
        spec.taskTemplate.containerSpec = container
        return spec
    }
}

extension StackFile {
    /// `secret NAME` or `config NAME`.
    package var key: String { "\(kind.rawValue) \(spec.name)" }
}
