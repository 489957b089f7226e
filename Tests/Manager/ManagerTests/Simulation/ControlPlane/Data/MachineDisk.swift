import Model

@testable import Engine

/// The volumes and folders of one machine, with the rules of its engine. They outlive its daemon and its power.
final class MachineDisk {
    /// The numbers of the writes that a volume or a snapshot has. No two writes have the same number.
    typealias Content = [Int]

    struct Entry {
        var volume: NodeVolume
        var content: Content = []
        /// The operation that keeps containers from mounting it.
        var hold: String?
        /// The operation that has brought it here.
        var arrivedBy: String?
        /// False for a folder that no orders have named yet.
        var isListed = true
    }

    /// Every image declares a volume at this path. It is simulated where it passes from task to task.
    static let imageVolume = "/anonymous"

    let nodeID: String
    /// The volumes and folders on the disk, by name or path.
    var entries: [String: Entry] = [:]
    /// The data that operations have fetched and not installed, by their IDs and the names of the volumes.
    var incoming: [String: [String: Content]] = [:]
    var onChange: () -> Void = {}
    /// The names that each container has, by its ID.
    private var users: [String: [String]] = [:]
    private var running: Set<String> = []
    private var asideCount = 0

    init(nodeID: String) { self.nodeID = nodeID }

    // MARK: Containers

    /// The volumes and folders of a container, each with its path in the container.
    static func volumes(of container: ContainerSpecification) -> [(volume: NodeVolume, target: String)] {
        var all = container.mounts.compactMap { mount in
            mount.source.map { source in
                let volume = NodeVolume(name: source, labels: mount.volume?.labels)
                return (
                    volume: mount.type == "bind" ? NodeVolume(folder: source, .directory) : volume, target: mount.target
                )
            }
        }
        if let owner = container.volumeOwner, !all.contains(where: { $0.target == imageVolume }) {
            var volume = NodeVolume(name: "of-\(owner)", owner: owner, labels: container.imageVolumeUse?.labels)
            volume.target = imageVolume
            all.append((volume, imageVolume))
        }
        return all
    }

    /// Creates the missing volumes of a new container.
    func add(_ container: ContainerSpecification) throws {
        for mount in container.mounts where mount.type == "bind" && mount.createsSource != true {
            _ = try entry(mount.source ?? "")
        }
        let volumes = Self.volumes(of: container).map(\.volume)
        for volume in volumes where !volume.isFolder { create(volume) }
        users[container.id] = volumes.map(\.name)
    }

    /// Creates the folders that a starting container may create, and refuses what is missing or held.
    func mount(_ container: ContainerSpecification) throws {
        for mount in container.mounts where mount.createsSource == true {
            create(NodeVolume(folder: mount.source ?? "", .directory))
        }
        for name in users[container.id] ?? [] { _ = try unheldEntry(name) }
        running.insert(container.id)
    }

    func unmount(_ containerID: String) { running.remove(containerID) }
    func forget(_ containerID: String) { users[containerID] = nil }

    private func create(_ volume: NodeVolume) {
        guard entries[volume.name] == nil else { return }
        entries[volume.name] = Entry(volume: volume, isListed: !volume.isFolder)
        onChange()
    }

    // MARK: Operations

    func entry(_ name: String) throws -> Entry {
        guard let entry = entries[name] else { throw EngineError(.notFound, "\(nodeID) has no \(name)") }
        return entry
    }

    func unheldEntry(_ name: String) throws -> Entry {
        if entries[name]?.hold != nil { throw EngineError(.conflict, "\(name) is being moved or replaced") }
        return try entry(name)
    }

    /// - Throws: while a container runs with the volume. It is held all the same.
    func hold(_ name: String, by operationID: String) throws {
        entries[name]?.hold = operationID
        if running.contains(where: { users[$0]?.contains(name) == true }) {
            throw EngineError(.conflict, "a container still uses \(name)")
        }
    }

    func release(where isOver: (_ operationID: String) -> Bool) {
        for (name, entry) in entries where entry.hold.map(isOver) == true { entries[name]?.hold = nil }
    }

    /// Gives a volume a name that no service mounts.
    func setAside(_ name: String, as reason: NodeVolume.SetAside, by operationID: String) throws {
        try hold(name, by: operationID)
        guard let entry = entries.removeValue(forKey: name) else { return }
        asideCount += 1
        var aside = NodeVolume(name: "\(name).old-\(asideCount)")
        aside.folderKind = entry.volume.folderKind
        aside.setAside = reason
        entries[aside.name] = Entry(volume: aside, content: entry.content)
        onChange()
    }

    func remove(_ name: String) throws {
        _ = try entry(name)
        if users.values.joined().contains(name) { throw EngineError(.conflict, "\(name) is in use") }
        entries[name] = nil
        onChange()
    }
}
