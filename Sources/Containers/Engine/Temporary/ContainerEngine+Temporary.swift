package import Platform

/// Support for modules that run a command in a temporary container, and keep the files that it writes.
extension ContainerEngine {
    /// The directories of a container on the host: its merged root file system, and the changes to its image.
    package nonisolated func fileSystem(of id: String) -> (root: String, upper: String) {
        let paths = paths(id)
        return (paths.root, paths.upper)
    }

    /// Subscribes to the output of a container. Call it before the start, so that nothing is missed.
    ///
    /// - Returns: a function that copies stdout and stderr to a stream until the container ends.
    package func subscribeToOutput(of id: String) throws -> @Sendable (any ByteStream) async -> Void {
        let connection = try streams(of: id)
        return { stream in
            await connection.value?.copy(
                [.output, .errors], to: ClientOutput(stream, isFramed: false), keepsOpen: false)
        }
    }

    /// Removes the temporary containers of an earlier daemon.
    func removeTemporaryContainers() async {
        for record in list() where record.specification.standalone?.isTemporary == true {
            do { try await remove(record.id, force: true, withVolumes: true) } catch {
                log.warning("cannot remove a temporary container", ["container": record.id, "error": "\(error)"])
            }
        }
    }
}
