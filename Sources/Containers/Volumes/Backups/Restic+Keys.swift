import Engine
package import Model
import Platform

/// The second key of a repository, which nodes get in place of the passphrase.
extension Restic {
    /// Makes sure that a key for nodes opens the repository, and returns it with its ID.
    ///
    /// - Parameter former: the key that the cluster has used so far. Its password stays the same in a new target.
    package func nodeKey(keeping former: BackupRepository.Key?) async throws -> BackupRepository.Key {
        var key = former ?? .init(password: Identifier.randomHex(bytes: 32))
        key.id = former == nil ? nil : try await id(of: key)
        if key.id == nil {
            do { key.id = try await addUnstretchedKey(key.password) } catch {
                // rclone may be missing. A key that restic adds works as well, and is only slower.
                Logger("backups").info("restic adds the key of the nodes itself", ["error": "\(error)"])
                let output = try await attemptWhenUnlocked(
                    ["key", "add", "--new-password-file=/dev/stdin"], input: Array(key.password.utf8))
                guard output.status.isSuccess else { throw failure(output) }
            }
            guard let id = try await id(of: key) else {
                throw EngineError(.runtime, "the new key of the nodes does not open \(repository.url)")
            }
            key.id = id
        }
        return key
    }

    /// The keys that encrypt the files of the repository, as JSON.
    func masterKey() async throws -> [UInt8] {
        try await run(["cat", "masterkey", "--no-lock"], through: Self.firstAnswer).stdout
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
        let file = try ResticKeyFile(
            masterKey: try await masterKey(), randomPassword: password, created: loop.time.wall)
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
        let partial = "\(rclone.remote)/\(Rclone.partialFolder)/\(file.id)"
        let (upload, path) = (folder + "/upload", "\(rclone.remote)/keys/\(file.id)")
        let steps =
            rclone.uploadsInOneStep
            ? [["copyto", upload, path]] : [["copyto", upload, partial], ["moveto", partial, path]]
        for step in steps {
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
