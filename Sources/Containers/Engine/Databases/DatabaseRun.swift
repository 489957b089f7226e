import Images
import Model
import Platform

/// The last start of a slot's database server on this node. Part of `DatabaseHistory`, so a field that is added must be optional.
struct DatabaseRun: Codable, Sendable, Equatable {
    /// The directories that a run remembers besides its own.
    private static let leftLimit = 20

    /// Its stack and team, or the ID of a service outside of stacks.
    var scope: String
    var service: String
    /// The name of its tasks without their IDs, such as `shop_db.1`.
    var slot: String
    /// The last part of the image's repository.
    var product: String
    var imageID: String
    /// Its volumes and bind mounts, as `SOURCE:SUBPATH:TARGET`; sorted.
    var mounts: [String]
    var directories: [DatabaseDirectory]
    /// See `DatabaseServer.unmountedDirectory`.
    var unmountedDirectory: String?
    var postgresVersion: String?
    var startedAt: Timestamp
    /// The directories that the database has used before. They lack its later writes.
    var left: [DatabaseDirectory] = []
    /// The moves and restores that have brought its data to this node. They also bring the directories that it has left elsewhere.
    var arrivals: [String]?
    /// The slot of the renamed service that this one has succeeded.
    var renamedSlot: String?

    /// Whether it has another image, other mounts or another data directory.
    func differs(from other: DatabaseRun) -> Bool {
        imageID != other.imageID || mounts != other.mounts || unmountedDirectory != other.unmountedDirectory
            || !directories.elementsEqual(other.directories) { $0.isSame(as: $1) }
    }

    func uses(_ directory: DatabaseDirectory) -> Bool { directories.contains(where: directory.isSame) }

    /// Whether a container belongs to a task of its slot.
    func isOfSlot(_ container: ContainerRecord) -> Bool {
        container.name.hasPrefix(bytes: slot + ".") && container.serviceName == service
    }

    /// Takes over what an earlier run of the same database knows.
    mutating func follow(_ earlier: DatabaseRun) {
        let known = left + earlier.left + earlier.directories
        left = []
        for directory in known.reversed() where !(directories + left).contains(where: directory.isSame) {
            left.insert(directory, at: 0)
        }
        left = left.suffix(Self.leftLimit)
        let own = arrivals ?? []
        arrivals = ((earlier.arrivals ?? []).filter { !own.contains($0) } + own).suffix(Self.leftLimit)
    }
}

extension DatabaseRun {
    /// Nil unless the server belongs to a task that keeps data. Containers of earlier versions have no rules, and count.
    init?(_ server: DatabaseServer, at time: Timestamp) {
        let given = server.container.specification
        guard let service = server.container.serviceName, given.database?.keepsData != false,
            let end = given.name.lastIndex(byte: ".")
        else { return nil }
        let mounts = given.mounts.compactMap { mount in
            mount.source.map { "\($0):\(mount.volume?.subpath ?? ""):\(mount.target)" }
        }
        self.init(
            scope: given.usersOwner ?? service, service: service, slot: String(given.name[..<end]),
            product: String(server.program.image.split(byte: "/").last ?? ""),
            imageID: server.container.image.description,
            mounts: mounts.sorted(), directories: server.directories, unmountedDirectory: server.unmountedDirectory,
            postgresVersion: server.postgresVersion,
            startedAt: time, renamedSlot: given.database?.renamedSlot)
    }
}
