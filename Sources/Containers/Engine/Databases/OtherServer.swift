import Model

/// A container with a database server on the files of another one. It may have exited.
public struct OtherServer: Sendable {
    package let container: ContainerRecord
    /// The volume or bind mount, as the asking container names it.
    package let source: String
    /// Whether both name it alike.
    package let hasSameSource: Bool
    /// Whether the asking container only copies these files before its start.
    package let isCopied: Bool
    /// Whether the asking container is a command of `stack run`.
    let blocksCommand: Bool

    /// The error for the asking container.
    package var refusal: EngineError {
        let service = container.serviceName
        let remedy = service.map { "'clusterctl service rm \($0)'" } ?? "'clusterctl container stop \(container.name)'"
        let begin =
            "\(service ?? container.name) runs a database server on the files of \(source)"
            + (hasSameSource || isCopied ? "" : ", under another path")
        guard !blocksCommand else {
            return EngineError(
                .conflict,
                "\(begin). A second server would corrupt them. Give a command that starts no server: "
                    + "'clusterctl stack run STACK SERVICE -- COMMAND'")
        }
        guard !isCopied else {
            return EngineError(
                .conflict, "\(begin), so they cannot be copied. Stop it first, for example with \(remedy)")
        }
        return EngineError(
            .conflict,
            "\(begin). A second server would corrupt them. Give this one a directory of its own, or free the files with \(remedy). "
                + "If the program allows several servers, set the label \(Label.shareVolumes)=true")
    }
}

extension ContainerRecord {
    /// Nil for a container outside of services.
    var serviceName: String? { isStandalone ? nil : specification.labels["com.docker.swarm.service.name"] }
}
