import Platform

/// What a service runs, as far as its settings tell.
package struct ServiceProgram: Equatable {
    private static let postgresHome = "/var/lib/postgresql"
    /// Where images of databases keep their files. No other program uses these paths.
    private static let dataPaths = [postgresHome, "/var/lib/mysql", "/data/db"]
    /// Paths that images of databases share with other programs.
    private static let commonDataPaths = ["/data", "/config", "/bitnami"]
    /// Parts of the names of directories that no server runs on: for dumps, archived logs and initialization scripts.
    private static let auxiliaryNames = ["dump", "backup", "archiv", "initdb"]
    private static let servers: Set = [
        "postgres", "pg_ctl", "pg_ctlcluster", "mysqld", "mysqld_safe", "mariadbd", "mariadbd-safe", "mongod",
        "redis-server", "valkey-server",
    ]
    private static let clients: Set = [
        "psql", "pg_dump", "pg_dumpall", "pg_restore", "createdb", "mysql", "mysqldump", "mariadb", "mariadb-dump",
        "mongo", "mongosh", "mongodump", "mongorestore", "redis-cli", "valkey-cli",
    ]
    /// The options by which these servers are given their data directory.
    private static let directoryOptions: Set = ["-D", "--pgdata", "--datadir", "--dbpath", "--dir"]
    /// Programs that take the name of a user, and run the words after it as a command.
    private static let userSwitches: Set = ["gosu", "su-exec", "setuidgid"]

    /// The image without its tag. That of an image which a stack builds and names is the service's name in the stack.
    package private(set) var image: String
    private let words: [String]
    /// Whether the image is that of a well-known database.
    package let isDatabase: Bool
    /// The database server that the command names.
    private let server: String?
    /// The data directory that an option or `PGDATA` names.
    package private(set) var dataDirectory: String?

    package init(_ spec: ServiceSpec) {
        let container = spec.taskTemplate.containerSpec
        self.init(
            image: container?.image ?? "", words: (container?.command ?? []) + (container?.args ?? []),
            environment: container?.env ?? [])
        if spec.labels?[Label.built.name] != nil, image.cut(bytes: spec.stack ?? "").after != nil {
            image = spec.nameInStack
        }
    }

    /// - Parameter environment: `NAME=value`. The last value of a name counts.
    package init(image name: String, words: [String], environment: [String]) {
        let pinned = PinnedImage(name)
        image = pinned.repository
        self.words = words
        isDatabase = DatabaseVersion.isDatabase(pinned)
        server = Self.server(in: words)
        guard isDatabase || server != nil else { return }
        let parts = words.flatMap(\.words).flatMap { $0.cut(byte: ";").before.split(byte: "=", maxSplits: 1) }.map(
            String.init)
        let option = zip(parts, parts.dropFirst()).first {
            Self.directoryOptions.contains($0.0) && !Self.hasAuxiliaryName($0.1)
        }?.1
        // Services often share one file of variables.
        let variables =
            isProduct("postg", "pg", "timescale") ? environment.compactMap { $0.after(bytes: "PGDATA=") } : []
        let paths = [option, variables.last.map(String.init)].compactMap(\.self)
        dataDirectory = paths.first { $0.hasPrefix(bytes: "/") }.map(FolderPath.normalized)
    }

    /// Whether its command names a database server.
    package var namesServer: Bool { server != nil }

    /// Whether it uses the image of a database only for a client such as `psql`. The volume that the image declares then stays empty.
    package var isDatabaseClient: Bool {
        guard isDatabase, !namesServer, words.first?.hasPrefix(bytes: "-") == false else { return false }
        // `mysql` is also the name of a user.
        let all = [""] + words.flatMap(\.words).map { String($0.split(byte: "/").last ?? "") }
        return zip(all, all.dropFirst()).contains { before, word in
            Self.clients.contains(word)
                && (["", "-c", "-ec", "exec", "&&", "|"].contains(before) || before.hasSuffix(";"))
        }
    }

    /// Whether it is Redis or Valkey, which mostly serve as caches.
    package var isKeyValueStore: Bool { isProduct("redis", "valkey") }

    /// Whether a database keeps its files in a mount at this path.
    package func keepsDatabase(at target: String) -> Bool {
        if let dataDirectory, Files.isWithin(dataDirectory, target) { return true }
        if let name = target.after(bytes: Self.postgresHome + "/")?.split(byte: "/").first,
            Int(name) == nil, !name.hasPrefix(bytes: "data"), name != "pgdata"
        {
            return false
        }
        let paths = Self.dataPaths + (isDatabase || isKeyValueStore && namesServer ? Self.commonDataPaths : [])
        return paths.contains { Files.isWithin(target, $0) } && !Self.hasAuxiliaryName(target)
    }

    /// Whether a path is named like a directory for dumps, archived logs or initialization scripts.
    package static func hasAuxiliaryName(_ target: String) -> Bool {
        auxiliaryNames.contains { target.lowercased().cut(bytes: $0).after != nil }
    }

    /// Whether it starts a database server: by its command, or by its image or the path of its mount if the command is the image's own.
    package func isServer(writingTo target: String) -> Bool {
        guard let first = words.first, !first.hasPrefix(bytes: "-") else {
            return (isDatabase || keepsDatabase(at: target)) && !Self.onlyPrints(words)
        }
        return namesServer
    }

    private func isProduct(_ prefixes: String...) -> Bool {
        let name = server ?? String(image.split(byte: "/").last ?? "")
        return prefixes.contains { name.hasPrefix(bytes: $0) }
    }

    private static func onlyPrints(_ words: [String]) -> Bool {
        words.contains("--version") || words.contains("--help")
    }

    /// A script of a shell names the server in the place of a command, unlike `pg_dump -U postgres`.
    private static func server(in words: [String]) -> String? {
        guard !onlyPrints(words) else { return nil }
        for line in words.joined(separator: " ").lines {
            let all = ["", ""] + line.words.map { String($0.split(byte: "/").last ?? "") }
            for index in all.indices where servers.contains(all[index]) {
                let before = all[index - 1]
                if ["", "-c", "-ec", "exec", "&&"].contains(before) || before.hasSuffix(";") || before.hasSuffix(".sh")
                    || userSwitches.contains(all[index - 2])
                {
                    return all[index]
                }
            }
        }
        return nil
    }
}

extension ServiceSpec {
    /// Its name without that of its stack.
    package var nameInStack: String { String(stack.flatMap { name?.after(bytes: $0 + "_") } ?? (name ?? "")[...]) }
}
