import Model
import Planning
import Platform
import Store

/// Names the data of services that is in no volume or directory that a backup could read: directories of the system, shared
/// directories, and the memory of servers. Pure.
struct UnsavedData {
    /// The images and programs of servers that hold their data in memory, and write it to a file only from time to time.
    private static let memoryImages: Set = [
        "redis", "redis-stack", "redis-stack-server", "valkey", "keydb", "dragonfly",
    ]
    private static let memoryServers = ["redis-server", "valkey-server", "keydb-server"]
    /// Where those images have that file.
    private static let dumpPaths = ["/data", "/bitnami"]

    let selection: BackupSelection
    /// Nil for all services.
    var stack: String?

    private var snapshot: Snapshot { selection.snapshot }

    var messages: [String] { Set(directories + servers).sorted() }

    /// The messages for `status`. Reads services only if the last backup has left something out, or a node has such a directory.
    static func warnings(in snapshot: Snapshot) -> [String] {
        let last = snapshot.backups.last { $0.phase == .done && $0.isWhole }
        guard last?.leftOut != nil || snapshot.contains(ClusterVolume.self, where: isUnsavedDirectory) else {
            return []
        }
        return UnsavedData(selection: BackupSelection(snapshot)).messages
    }

    private static func isUnsavedDirectory(_ record: ClusterVolume) -> Bool {
        record.volume.folderKind == .shared || record.volume.isSystemDirectory == true
    }

    /// - Parameter choice: what the service's labels say about the data.
    private func isWanted(_ service: Service, choice: Bool?) -> Bool {
        service.spec.stack == stack ?? service.spec.stack && service.spec.drillID == nil
            && !service.spec.isOneTimeCommand && choice ?? !selection.needsLabel
    }

    /// For a directory that backups leave out: a service that writes to it, unless a label has excluded it.
    func writer(of record: ClusterVolume) -> MountingServices.Use? {
        guard Self.isUnsavedDirectory(record) else { return nil }
        let writers = selection.services.uses(of: record).filter(\.writes)
        guard !writers.contains(where: { $0.backupChoice == false }) else { return nil }
        return writers.first { isWanted($0.service, choice: $0.backupChoice) }
    }

    private var directories: [String] {
        snapshot.all(ClusterVolume.self, where: Self.isUnsavedDirectory).compactMap { record -> String? in
            guard let use = writer(of: record) else { return nil }
            let (fact, fix) =
                record.volume.folderKind == .shared
                ? ("is left out of backups: it is on shared storage", "Save it in another way")
                : (
                    "on \(record.hostname) is left out of backups: it belongs to the system, to Docker or to Martlet",
                    "Move the data to a volume or below /srv"
                )
            let paths = (use.excludedPaths + use.mounts.prefix(1).map(\.target)).joined(separator: ",")
            return "the directory \(record.volume.name) \(fact). \(fix), or mount it read-only. The label "
                + "\(Label.backupExclude)=\(paths) on the service \(use.service.name ?? "") turns this warning off"
        }
    }

    private var servers: [String] {
        let servers = snapshot.all(Service.self) { service in
            Self.keepsDataInMemory(service.spec) && service.spec.replicas != 0 && !service.spec.isJob
                && service.spec.taskTemplate.clusterMounts.isEmpty && !service.spec.leavesDataBehind
                && !Self.discardsItsFile(service.spec)
                && isWanted(service, choice: service.spec.labels?[Label.backup.name].flatMap(Bool.init))
        }
        guard !servers.isEmpty else { return [] }
        let records = snapshot.all(ClusterVolume.self) {
            selection.coverage(of: $0) != .noData || Self.isUnsavedDirectory($0)
        }
        let places = records.map { (record: $0, uses: selection.services.uses(of: $0).filter(\.writes)) }
        return servers.compactMap { service -> String? in
            let own = places.filter { $0.uses.contains { $0.service.id == service.id } }
            let usual = own.filter { record, uses in
                let targets = uses.filter { $0.service.id == service.id }.flatMap(\.mounts).map(\.target)
                return FolderPath.root(of: targets.first ?? record.volume.target ?? "", among: Self.dumpPaths) != nil
            }
            // A place that is excluded or left out is the user's choice, or has a message of its own.
            let isEmpty = (usual.isEmpty ? own : usual).allSatisfy { record, _ in
                selection.coverage(of: record) == .saved && snapshot.backups(of: record).last?.volume.size == 0
            }
            guard isEmpty else { return nil }
            let fix = own.isEmpty ? "Mount a volume at /data and start it" : "Start it"
            return
                "the backup has no data of \(service.name ?? ""): the server keeps it in memory, and has written no file. "
                + "\(fix) with --appendonly yes. If it is a cache, give it the label \(Label.backup)=false"
        }
    }

    /// A tmpfs in the place of the server's file says that its data need not last.
    private static func discardsItsFile(_ spec: ServiceSpec) -> Bool {
        let mounts = spec.taskTemplate.containerSpec?.mounts ?? []
        return mounts.contains { $0.type == .tmpfs && FolderPath.root(of: $0.target, among: dumpPaths) != nil }
    }

    /// Whether the command starts such a server, or the image does and the command has only options.
    static func keepsDataInMemory(_ spec: ServiceSpec) -> Bool {
        guard let container = spec.taskTemplate.containerSpec else { return false }
        let words = ((container.command ?? []) + (container.args ?? [])).flatMap(\.words)
        let names = words.map { String($0.split(byte: "/").last ?? "") }
        guard !names.contains("--sentinel") else { return false }
        guard words.first?.hasPrefix(bytes: "-") == false else {
            return memoryImages.contains(String(PinnedImage(container.image).repository.split(byte: "/").last ?? ""))
        }
        return names.contains(where: memoryServers.contains)
    }
}
