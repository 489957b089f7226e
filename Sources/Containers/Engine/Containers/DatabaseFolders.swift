package import Model
import Platform

/// The folders of the host in which the database server of a task keeps its files.
///
/// The managers refuse a second server on the same path. Only the node can see that two different paths lead to one folder.
package struct DatabaseFolders: Codable, Sendable {
    /// Nil for the image of a well-known database. Another image conflicts only with itself, because it may be a tool for backups.
    let image: String?
    /// The sources of the bind mounts.
    package let paths: [String]
    /// Each path without symbolic links. Empty until the start of the container has claimed the folders.
    var claimed: [String: String] = [:]

    /// Nil unless the program is a database server with its files in one of these bind mounts.
    package init?(of program: ServiceProgram, in mounts: [ContainerMount]) {
        image = program.isDatabase ? nil : program.image
        paths = mounts.filter { $0.type == "bind" && !$0.isReadOnly }
            .filter { program.keepsDatabase(at: $0.target) && program.isServer(writingTo: $0.target) }
            .map { FolderPath.normalized($0.source ?? "") }
        if paths.isEmpty { return nil }
    }
}

extension ContainerEngine {
    /// Records the folders of a database server that is starting. They stay with its service until the container is removed.
    ///
    /// - Throws: `EngineError.conflict` if a running server or another service has one of them under a different path.
    func claimDatabaseFolders(of record: ContainerRecord) async throws {
        guard let own = record.specification.databaseFolders else { return }
        let resolved: [String: String] = try await runOnThread(named: "binds") {
            own.paths.filter { Files.isDirectory($0) }.reduce(into: [:]) { $0[$1] = Files.resolved($1) }
        }
        // No suspension follows, so one of two servers that start together gets the folder.
        for other in table.all where other.id != record.id {
            let isRival = other.serviceName != record.serviceName
            guard let theirs = other.specification.databaseFolders, theirs.image == own.image,
                isRival || other.isAlive || other.life.isStarting
            else { continue }
            for (path, folder) in resolved where theirs.claimed[path] == nil && theirs.claimed.values.contains(folder) {
                if isRival { try releaseDatabaseFolders(ofRefused: record) }
                let holder = other.serviceName ?? other.name
                throw EngineError(
                    .conflict,
                    "\(path) is the folder in which \(holder) keeps a database, under another path. A second server would destroy it. "
                        + "Give this service a folder of its own, or free the folder with 'clusterctl service scale \(holder)=0'. "
                        + "If both are meant to write there, set the label \(VolumeLabel.allowsOverlap)=true")
            }
        }
        try update(record.id) { $0.databaseFolders?.claimed = resolved }
    }

    /// Drops the claims of a refused service's ended containers, so that two services never wait for each other.
    private func releaseDatabaseFolders(ofRefused record: ContainerRecord) throws {
        for other in table.all
        where other.serviceName == record.serviceName && other.specification.databaseFolders?.claimed.isEmpty == false {
            guard other.id == record.id || !other.isAlive && !other.life.isStarting else { continue }
            try update(other.id) { $0.databaseFolders?.claimed = [:] }
        }
    }
}

extension ContainerRecord {
    fileprivate var serviceName: String? { specification.labels["com.docker.swarm.service.name"] }
}
