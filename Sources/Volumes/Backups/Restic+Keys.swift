package import Model
import Platform

/// The second key of a repository, which nodes get in place of the passphrase.
extension Restic {
    /// Makes sure that a key for nodes opens the repository, and returns it with its ID.
    ///
    /// - Parameter former: the key that the cluster has used so far. Its password stays the same in a new target.
    package func nodeKey(keeping former: BackupRepository.Key?) async throws -> BackupRepository.Key {
        var key = former ?? .init(password: Identifier.randomHex(bytes: 32))
        if former != nil, let id = try await id(of: key) { return .init(password: key.password, id: id) }
        do {
            key.id = try await addUnstretchedKey(key.password)
            if let id = try await id(of: key) { return .init(password: key.password, id: id) }
        } catch {
            // rclone may be missing. A key that restic adds works as well, and is only slower.
            Logger("backups").info("restic adds the key of the nodes itself", ["error": "\(error)"])
        }
        let output = try await attemptWhenUnlocked(
            ["key", "add", "--new-password-file=/dev/stdin"], input: Array(key.password.utf8))
        guard output.status.isSuccess else { throw failure(output) }
        key.id = try await id(of: key)
        return key
    }

    /// The ID of the key in the repository that this password opens; nil if it opens none.
    private func id(of key: BackupRepository.Key) async throws -> String? {
        struct ListedKey: Decodable {
            let id: String
            let current: Bool
        }
        var restic = self
        restic.repository.key = key
        // restic 0.14 locks the repository in spite of `--no-lock`.
        let output = try await restic.attemptWhenUnlocked(["key", "list", "--json", "--no-lock"])
        if Self.isWrongPassword(output) { return nil }
        return try restic.decode([ListedKey].self, from: output).first(where: \.current)?.id
    }

    /// Writes a `ResticKeyFile` and returns its ID. The file gets its name only when it is complete: restic opens no repository with a
    /// damaged key.
    private func addUnstretchedKey(_ password: String) async throws -> String {
        let masterKey = try await run(["cat", "masterkey", "--no-lock"]).stdout
        let file = try ResticKeyFile(masterKey: masterKey, randomPassword: password, created: loop.time.wall)
        if repository.target.isFolder {
            try await runOnThread(named: "restic-key") {
                try Files.replace("\(repository.url)/keys/\(file.id)", with: file.bytes, mode: 0o444)
            }
            return file.id
        }
        let folder = "\(host.resticDirectory)/\(Identifier.randomHex(bytes: 8))"
        try Files.createDirectories(folder, mode: 0o700)
        defer { try? Files.remove(folder) }
        try Files.write(folder + "/upload", file.bytes)
        let rclone = try Rclone(repository, in: folder)
        let partial = rclone.remote + "/key.partial"
        for step in [
            ["copyto", folder + "/upload", partial], ["moveto", partial, "\(rclone.remote)/keys/\(file.id)"],
        ] {
            let command = try rclone.command(["--retries=1", "--no-check-dest"] + step)
            // The death signal comes when the spawning thread ends, and that of the loop lives as long as the daemon.
            let output = try await withTaskExecutorPreference(loop) {
                try await ChildProcess.run(command, timeout: .seconds(Self.firstAnswerSeconds), loop: loop)
            }
            guard output.status.isSuccess else { throw Program.rclone.failure(output) }
        }
        return file.id
    }
}
