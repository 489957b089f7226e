import Images
import Model
import Platform

/// The database server that a container runs, as its command, its image and its mounts show. Pure.
struct DatabaseServer: Sendable {
    let container: ContainerRecord
    let program: ServiceProgram
    /// False for another image that only has a mount at the path of a database. It may be a tool for backups.
    let isKnown: Bool
    /// Where the image keeps its data.
    let directories: [DatabaseDirectory]
    /// Other mounts at the usual paths, which a configuration file may name as the data directory.
    let otherDirectories: [DatabaseDirectory]
    /// The data directory that an option or `PGDATA` names, if no mount contains it.
    let unmountedDirectory: String?
    /// The image's `PG_MAJOR`.
    let postgresVersion: String?

    /// Whether a container may be a server. This needs no image, and rules out most containers.
    static func mayRun(in container: ContainerRecord) -> Bool {
        let written = container.specification.mounts.filter { !$0.isReadOnly && $0.type != "tmpfs" }
        guard !written.isEmpty else { return false }
        let given = givenProgram(of: container)
        return written.contains { given.isServer(writingTo: $0.target) }
            || ServiceProgram(image: "", words: container.arguments, environment: []).namesServer
    }

    /// The program as the managers see it, without the image's command.
    private static func givenProgram(of container: ContainerRecord) -> ServiceProgram {
        let given = container.specification
        return ServiceProgram(image: given.image, words: given.entrypoint + given.command, environment: [])
    }

    /// Nil unless the container is a server with its files in a volume or bind mount.
    init?(_ container: ContainerRecord, image: ImageConfiguration.Execution?) {
        guard Self.mayRun(in: container) else { return nil }
        let (mounts, variables) = (container.specification.mounts, image?.environment ?? [])
        let program = ServiceProgram(
            image: container.specification.image, words: container.arguments,
            environment: variables + container.specification.environment)
        let find = { (path: String) in DatabaseDirectory(at: FolderPath.normalized(path), among: mounts) }
        if let named = program.dataDirectory.flatMap(find) {
            directories = [named]
            otherDirectories = []
        } else {
            let declared = (image?.volumes ?? [:]).keys.map(FolderPath.normalized).sorted().filter {
                program.keepsDatabase(at: $0) || program.isDatabase && Self.mayBeData($0)
            }
            // A mount around a declared volume does not get its files.
            let usual = mounts.map { FolderPath.normalized($0.target) }.filter { target in
                program.keepsDatabase(at: target) && !declared.contains { Files.isWithin($0, target) }
            }
            // An image whose working directory is in its volume keeps its files there.
            let working = FolderPath.normalized(image?.workingDirectory ?? "")
            let paths = declared.map { Files.isWithin(working, $0) ? working : $0 }
            directories = (paths.isEmpty ? usual : paths).compactMap(find)
            otherDirectories = paths.isEmpty ? [] : usual.compactMap(find)
        }
        guard !directories.isEmpty || !otherDirectories.isEmpty else { return nil }
        self.container = container
        self.program = program
        // PostgreSQL's `-D` may name a directory that only has its configuration.
        unmountedDirectory = program.dataDirectory.flatMap { path in
            (mounts.map(\.target) + ["/etc"]).contains { Files.isWithin(path, FolderPath.normalized($0)) } ? nil : path
        }
        isKnown = program.isDatabase || program.namesServer
        postgresVersion = variables.compactMap { $0.after(bytes: "PG_MAJOR=") }.last.map(String.init)
    }

    /// Images also declare volumes for sockets, logs and settings.
    private static func mayBeData(_ path: String) -> Bool {
        !FolderPath.isSystem(path) && !Files.isWithin(path, "/etc") && !ServiceProgram.hasAuxiliaryName(path)
    }

    /// Whether the two would corrupt a directory that they share.
    func conflicts(with other: DatabaseServer) -> Bool {
        let allows = { (one: DatabaseServer, other: DatabaseServer) in
            guard let rules = one.container.specification.database else { return false }
            return rules.allowsSharing || rules.sharingContainers.contains(other.container.id)
        }
        return !allows(self, other) && !allows(other, self)
            && (isKnown && other.isKnown || program.image == other.program.image
                || container.image == other.container.image)
    }
}
