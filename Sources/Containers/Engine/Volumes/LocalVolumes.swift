import FoundationEssentials
import Glibc
import Images
import Platform

/// Volumes as folders on this node's disk: `NAME/_data` is the data, `NAME/volume.json` says what it is. A folder gets its name when
/// it is complete and loses it before it is deleted, so a crash leaves no half volume. Calls block.
struct LocalVolumes: Sendable {
    private struct Record: Codable {
        var version = 1
        var volume: Volume
    }

    let directory: String
    private let log = Logger("volumes")

    init(directory: String) throws {
        self.directory = directory
        try Files.createDurableDirectories(directory, mode: 0o711)
        for name in try Files.list(directory) where name.hasPrefix(".") {
            try? Self.delete("\(directory)/\(name)")
        }
    }

    /// A volume's folder. Plugins have names that no folder can have.
    func folder(_ volume: String) -> String {
        if (try? Volume.check(name: volume)) != nil { return "\(directory)/\(volume)" }
        return "\(directory)/_\(Digest.hex(Digest.sha256(Array(volume.utf8))))"
    }

    /// No volume has this folder.
    var incoming: String { directory + "/_incoming" }

    func data(_ volume: String) -> String { folder(volume) + "/_data" }

    /// All volumes. One whose description is damaged keeps its data, and loses labels and options.
    func load() throws -> [Volume] {
        try Files.list(directory).compactMap { name in
            let folder = "\(directory)/\(name)"
            if folder == incoming { return nil }
            do {
                let bytes = try Files.read(folder + "/volume.json", limit: 4 << 20)
                let record = try JSON.decode(Record.self, from: bytes)
                guard record.version == 1 else {
                    throw EngineError(.unsupported, "volume.json has the unknown version \(record.version)")
                }
                // The daemon ended in the middle of `rename`.
                if record.volume.setAside != nil, record.volume.name != name {
                    try finishRenaming(folder, to: record.volume.name)
                }
                return record.volume
            } catch {
                log.error("the description of a volume is damaged", ["volume": name, "error": "\(error)"])
                guard Files.isDirectory(folder + "/_data") else { return nil }
                return Volume(name: name)
            }
        }
    }

    /// - Parameter prepared: a folder that has the volume's `_data` already.
    func add(_ volume: Volume, from prepared: String? = nil) throws {
        if let prepared {
            try describe(volume, in: prepared)
            try Files.rename(prepared, to: folder(volume.name))
            return try Files.syncDirectory(directory)
        }
        let work = "\(directory)/.new-\(Identifier.random())"
        do {
            try Files.createDirectories(work, mode: 0o711)
            if volume.isLocal {
                try Files.createDirectories(work + "/_data")
                // Whatever the umask is: users in containers must be able to enter it.
                chmod(work + "/_data", 0o755)
            }
            try describe(volume, in: work)
            try Files.rename(work, to: folder(volume.name))
            try Files.syncDirectory(directory)
        } catch {
            try? removeTree(work)
            throw error
        }
    }

    /// Gives a volume that is set aside its new description and its new folder.
    func rename(_ name: String, to volume: Volume) throws {
        try describe(volume, in: folder(name))
        try finishRenaming(folder(name), to: volume.name)
    }

    /// Gives a volume that is set aside its previous name back. If the daemon ends halfway, `load` sets it aside again.
    func reinstate(_ name: String, as volume: Volume) throws {
        if Files.exists(folder(name)) { try finishRenaming(folder(name), to: volume.name) }
        try describe(volume, in: folder(volume.name))
    }

    private func finishRenaming(_ former: String, to name: String) throws {
        try Files.unlink(former + "/hold")
        try Files.rename(former, to: folder(name))
        try Files.syncDirectory(directory)
    }

    /// The operation that holds a volume. A symbolic link names it, because that needs no room on a full disk.
    func hold(of name: String) -> String? {
        try? FileManager.default.destinationOfSymbolicLink(atPath: folder(name) + "/hold")
    }

    func setHold(of name: String, to operationID: String?) throws {
        let link = folder(name) + "/hold"
        try Files.unlink(link)
        if let operationID { try checked(symlink(operationID, link), "symlink", link) }
        try Files.syncDirectory(folder(name))
    }

    /// Writes `volume.json`.
    func describe(_ volume: Volume, in folder: String) throws {
        try Files.replace(
            folder + "/volume.json", with: try JSON.encode(Record(volume: volume)), mode: 0o600)
    }

    /// Deletes a volume with its data. Stops if something is mounted in it.
    func remove(_ volume: Volume) throws {
        let folder = folder(volume.name)
        if !volume.options.isEmpty { try Mounts.detach(folder + "/_data") }
        try Self.refuseMounts(in: folder)
        let work = "\(directory)/.old-\(Identifier.random())"
        if Glibc.rename(folder, work) != 0 {
            if errno == ENOENT { return }
            throw SystemError.last("rename", folder)
        }
        try Files.syncDirectory(directory)
        try Self.delete(work)
    }

    private static func delete(_ folder: String) throws {
        try refuseMounts(in: folder)
        try removeTree(folder)
    }

    /// Deleting must not reach the files of another file system or of the host.
    static func refuseMounts(in folder: String) throws {
        guard let mount = try Mounts.below(folder).first else { return }
        throw EngineError(.conflict, "\(mount) is still mounted: nothing in \(folder) was deleted")
    }
}
