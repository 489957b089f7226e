package import Model
package import Platform
import Synchronization

/// The folders of the host in which tasks keep data. The list is the file `folders.json` in the daemon's data folder.
package final class FolderStore: Sendable {
    /// What the node knows about one path.
    package struct Entry: Codable, Sendable, Equatable {
        package var kind: FolderKind
        /// For an unchanged file: its inode, and the time from which a change of it counts as a task's.
        package var inode: UInt64?
        package var watchedSince: Timestamp?
        /// The ID of the operation that keeps containers from mounting it.
        package var hold: String?
        /// The ID of the operation that brought it here.
        package var arrivedBy: String?
        /// True if that operation has found no content to set aside.
        package var wasEmpty: Bool?
        package var setAside: NodeVolume.SetAside?

        package init(_ kind: FolderKind) { self.kind = kind }
    }

    private struct Record: Codable {
        var version = 1
        var folders: [String: Entry]
    }

    private let file: String
    private let entries: Mutex<[String: Entry]>
    /// Changes reach the file in their order.
    private let turn = Gate(width: 1)
    private static let log = Logger("volumes")

    /// A damaged file counts as empty. The leader names the folders that are in use again.
    init(file: String) throws(EngineError) {
        var record = Record(folders: [:])
        do {
            if Files.exists(file) { record = try JSON.decode(Record.self, from: try Files.read(file)) }
        } catch { Self.log.error("the list of folders is damaged", ["file": file, "error": "\(error)"]) }
        guard record.version == 1 else {
            throw EngineError(.unsupported, "\(file) has the unknown version \(record.version)")
        }
        self.file = file
        entries = Mutex(record.folders)
    }

    /// All entries, by path.
    package var all: [String: Entry] { entries.withLock { $0 } }

    package subscript(path: String) -> Entry? { entries.withLock { $0[path] } }

    /// Changes the list. If the file cannot be written, the change lasts until the daemon ends, so that folders can leave a full disk.
    package func change(_ body: (inout [String: Entry]) -> Void) async {
        await turn.enter()
        defer { turn.leave() }
        let former = all
        var changed = former
        body(&changed)
        guard changed != former else { return }
        entries.withLock { [changed] in $0 = changed }
        do {
            let bytes = try JSON.encode(Record(folders: changed))
            try await runOnThread(named: "folders") { [file] in try Files.replace(file, with: bytes, mode: 0o600) }
        } catch { Self.log.error("cannot write the list of folders", ["file": file, "error": "\(error)"]) }
    }

    /// Refuses a container that mounts a held folder, or a path in one.
    func refuseHeld(by container: ContainerSpecification) throws(EngineError) {
        guard container.mounts.contains(where: { $0.type == "bind" }),
            let held = all.filter({ $0.value.hold != nil && container.mounts(folder: $0.key) }).keys.min()
        else { return }
        throw EngineError(
            .conflict,
            "the directory \(held) is being moved or replaced. 'clusterctl volume ls --cluster' shows its state"
        )
    }
}

extension ContainerSpecification {
    /// Whether it has a bind mount of the folder, or of a path in it.
    package func mounts(folder: String) -> Bool { mounts.contains { $0.isWithin(folder) } }
}

extension ContainerMount {
    /// Whether it is a bind mount of the folder, or of a path in it.
    package func isWithin(_ folder: String) -> Bool {
        type == "bind" && Files.isWithin(FolderPath.normalized(source ?? ""), folder)
    }
}
