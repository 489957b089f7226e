import Platform

/// A temporary folder. It is unmounted and removed when the last reference to it ends.
final class StepFolder: Sendable {
    let path: String

    /// - Parameter parent: where it is made.
    init(in parent: String) throws {
        path = "\(parent)/\(Identifier.random())"
        try Files.createDirectories(path, mode: 0o711)
    }

    deinit {
        let path = path
        startThread(named: "build-clean") { Self.clear(path) }
    }

    /// Removes a folder. If that fails, the next start of the daemon tries again.
    static func clear(_ path: String) {
        for mount in ((try? Mounts.below(path)) ?? []).reversed() { try? Mounts.detach(mount) }
        do { try removeTree(path) } catch {
            Logger("build").warning("cannot remove the files of a build", ["path": path, "error": "\(error)"])
        }
    }
}
