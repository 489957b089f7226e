import Model
import Platform

/// A database that is about to start in another directory than the one that has its data. Pure.
struct DirectoryChange {
    /// What the new directory has.
    enum Content {
        case nothing
        /// The files that this database has left there earlier.
        case olderFiles
        /// Nothing, at each start: it is outside of all mounts.
        case unmounted
    }

    let previous: DatabaseRun
    let run: DatabaseRun
    let old: DatabaseDirectory
    let new: DatabaseDirectory
    let content: Content

    /// Directories of one volume can only be told apart by their paths.
    private var showsPaths: Bool { old.source == new.source }

    /// False if one directory contains the other, or the new one is outside of all mounts.
    var canCopy: Bool { content != .unmounted && !FolderPath.overlap(old.fullPath, new.fullPath) }

    /// The user's decision about this change.
    func choice(among choices: [VolumeReplacement]) -> VolumeReplacement? {
        choices.last { old.isNamed($0.former, withPath: showsPaths) && new.isNamed($0.next, withPath: showsPaths) }
    }

    /// The error that names both directories, and the command for each choice.
    var refusal: EngineError {
        let names = [old, new].map { $0.name(withPath: showsPaths) }
        let words = names.map { $0.contains(byte: " ") ? "\"\($0)\"" : $0 }.joined(separator: " ")
        var copying = "To copy the data, run 'clusterctl volume replace --copy \(words)'"
        if content == .unmounted {
            copying =
                "No mount contains the new directory, so each restart would delete its files. "
                + "To keep the data, set the data directory back to \(Self.containerPath(of: old))"
        } else if let was = previous.postgresVersion, let next = run.postgresVersion, was != next {
            copying = "PostgreSQL \(next) cannot read the files of \(was), so migrate the data with a dump"
        } else if !canCopy {
            copying =
                "The data cannot be copied, because one directory contains the other. To keep it, go back to "
                + "the previous settings. To copy it, put the new data directory in another volume"
        }
        // A restart would stop the previous service, which clients use until the release is complete.
        let restart = previous.service == run.service ? ", or run 'clusterctl service restart \(run.service)'" : ""
        let isEmpty = content != .olderFiles
        return EngineError(
            .conflict,
            "\(run.service) would start \(isEmpty ? "empty" : "on older files") in \(describe(new)), while "
                + "\(previous.service == run.service ? "its data" : "the data of \(previous.service)") is in \(describe(old)). "
                + "\(copying). To start \(isEmpty ? "empty" : "on the older files"), run 'clusterctl volume replace --empty \(words)'. "
                + "Then repeat the deployment or rollback\(restart)")
    }

    private func describe(_ directory: DatabaseDirectory) -> String {
        if content == .unmounted, directory == new { return "the container's own file system (\(new.target))" }
        let kind = directory.isBind ? "directory" : directory.isAnonymous ? "anonymous volume" : "volume"
        return "the \(kind) \(directory.name(withPath: showsPaths)) (\(Self.containerPath(of: directory)))"
    }

    private static func containerPath(of directory: DatabaseDirectory) -> String {
        ([directory.target] + directory.rest).joined(separator: "/")
    }
}
