import Platform

/// What a service runs, as far as its settings tell.
package struct ServiceProgram: Equatable {
    /// Where images of databases keep their files. No other program uses these paths.
    private static let dataPaths = ["/var/lib/postgresql", "/var/lib/mysql", "/data/db"]
    /// Paths that images of databases share with other programs.
    private static let commonDataPaths = ["/data", "/config", "/bitnami"]
    private static let servers: Set = [
        "postgres", "pg_ctl", "pg_ctlcluster", "mysqld", "mysqld_safe", "mariadbd", "mariadbd-safe", "mongod",
        "redis-server", "valkey-server",
    ]
    /// Programs that take the name of a user, and run the words after it as a command.
    private static let userSwitches: Set = ["gosu", "su-exec", "setuidgid"]

    /// The image without its tag. That of an image which a stack builds and names is the service's name in the stack.
    package let image: String
    private let words: [String]
    /// Whether the image is that of a well-known database.
    package let isDatabase: Bool

    package init(_ spec: ServiceSpec) {
        let container = spec.taskTemplate.containerSpec
        let pinned = PinnedImage(container?.image ?? "")
        let repository = PinnedImage(pinned.familiarName).repository
        let isBuilt =
            spec.labels?[PinnedImage.builtLabel] != nil && repository.cut(bytes: spec.stack ?? "").after != nil
        image = isBuilt ? spec.nameInStack : repository
        words = (container?.command ?? []) + (container?.args ?? [])
        isDatabase = DatabaseVersion.isDatabase(pinned)
    }

    /// Whether a database keeps its files in a mount at this path.
    package func keepsDatabase(at target: String) -> Bool {
        (Self.dataPaths + (isDatabase ? Self.commonDataPaths : [])).contains { Files.isWithin(target, $0) }
    }

    /// Whether it starts a database server: by its command, or by its image or the path of its mount if the command is the image's own.
    package func isServer(writingTo target: String) -> Bool {
        guard let first = words.first, !first.hasPrefix(bytes: "-") else {
            return isDatabase || keepsDatabase(at: target)
        }
        // A script of a shell names the server in the place of a command, unlike `pg_dump -U postgres`.
        return words.joined(separator: " ").lines.contains { line in
            let all = ["", ""] + line.words.map { String($0.split(byte: "/").last ?? "") }
            return all.indices.dropFirst(2).contains { index in
                let before = all[index - 1]
                return Self.servers.contains(all[index])
                    && (["", "-c", "-ec", "exec", "&&"].contains(before) || before.hasSuffix(";")
                        || before.hasSuffix(".sh") || Self.userSwitches.contains(all[index - 2]))
            }
        }
    }
}

extension ServiceSpec {
    /// Its name without that of its stack.
    package var nameInStack: String { String(stack.flatMap { name?.after(bytes: $0 + "_") } ?? (name ?? "")[...]) }
}
