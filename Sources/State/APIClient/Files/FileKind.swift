package import Model
import RouteLabels

/// The differences between secrets and configs on the command line.
package enum FileKind: String, Sendable {
    case secret, config

    /// As the API's path has it.
    package var plural: String { rawValue + "s" }

    /// Bytes that the API takes.
    package static let dataBytes = FileLimits.dataBytes

    /// The references of a container to files of this kind.
    package func references(_ container: ContainerSpec?) -> [FileReference] {
        (self == .secret ? container?.secrets : container?.configs) ?? []
    }

    package func set(_ references: [FileReference], in container: inout ContainerSpec) {
        let list = references.isEmpty ? nil : references
        if self == .secret { container.secrets = list } else { container.configs = list }
    }

    /// A reference to one object, with the file it is to be.
    package func reference(_ id: String?, _ name: String?, _ file: FileReference.File?) -> FileReference {
        self == .secret
            ? FileReference(secretID: id, secretName: name, file: file)
            : FileReference(configID: id, configName: name, file: file)
    }
}

extension FileKind {
    /// The files of this kind that the routes of a service name.
    package func names(inRoutesOf spec: ServiceSpec?) -> [String] {
        RouteLabels.files(self == .secret ? .secret : .config, in: spec?.labels)
    }

    /// Has the routes of a service name other files of this kind.
    package func rename(inRoutesOf spec: inout ServiceSpec, _ rename: (String) -> String) {
        spec.labels = spec.labels.map { RouteLabels.renaming(self == .secret ? .secret : .config, in: $0, rename) }
    }
}
