import CLinux
import Glibc
import Images
import Model
import Platform

/// Anonymous volumes of a stack pass to the next task, where they hide the files of a newer image. The node labels such
/// a volume as outdated, and fills it again on request. The volumes of database servers are exempt from both.
extension ContainerEngine {
    /// Compares the anonymous volumes of a new container with its image. Call it before they are filled.
    ///
    /// The previous task still runs at this point, so reading the image adds no downtime. A failure does not stop the
    /// container.
    func compareAnonymousVolumes(of record: ContainerRecord) async {
        guard let owner = record.specification.volumeOwner else { return }
        let mounts = await renewableMounts(of: record)
        for volume in volumes.all where volume.owner == owner {
            await volumes.locks.enter(volume.name)
            defer { volumes.locks.leave(volume.name) }
            do {
                if let mount = mounts.first(where: { $0.volumeName == volume.name }) {
                    try await compare(volume.name, at: mount.target, with: record)
                } else {
                    try await volumes.relabel(volume.name) { $0[Label.outdated.name] = nil }
                }
            } catch {
                log.warning("cannot compare a volume with its image", ["volume": volume.name, "error": "\(error)"])
            }
        }
    }

    /// Empties the anonymous volumes for which the image has files, once for each request. Their data becomes a volume
    /// that is set aside. A request that takes a renewal back returns that data.
    func renewAnonymousVolumes(of record: ContainerRecord) async throws {
        let undone = record.specification.labels[ContainerSpec.renewalLabel]?.after(
            bytes: ContainerSpec.renewalUndoPrefix
        )
        .map { Self.shortDigest(String($0)) }
        for mount in await renewableMounts(of: record) {
            guard let name = mount.volumeName else { continue }
            await volumes.locks.enter(name)
            defer { volumes.locks.leave(name) }
            guard let volume = volumes.volume(name), containerVolumes.holds[name] == nil else { continue }
            let mark = Self.renewalMark(of: volume, record)
            let seen = volume.labels[Label.volumeRenewal.name]
            // Data that a restore has brought here may be older than the request, and must stay.
            let hasArrived = String(seen?.cut(byte: " ").after ?? "") != volume.arrivedBy ?? ""
            let files = Self.comparedFiles(of: volume, record)
            var labels = volume.labels
            labels[Label.volumeRenewal.name] = mark
            if let request = Self.request(of: record), seen != mark, !hasArrived,
                undone.map({ seen?.hasPrefix(bytes: $0) == true }) ?? true
            {
                if let undone, let filled = try await returnData(of: volume, before: undone) {
                    labels[Label.volumeFilled.name] = filled
                    labels[Label.volumePrevious.name] = nil
                    labels[Label.outdated.name] =
                        files == nil || files == filled ? nil : "\(volume.owner ?? ""):\(mount.target)"
                } else if files != nil, undone == nil || files != labels[Label.volumeFilled.name] {
                    let aside = try await setDataAside(of: volume)
                    labels[Label.volumePrevious.name] =
                        "\(request) \(aside) \(try inode(of: aside)) \(labels[Label.volumeFilled.name] ?? "")"
                    labels[Label.volumeFilled.name] = files
                    labels[Label.outdated.name] = nil
                }
            }
            try await volumes.relabel(name) { $0 = labels }
        }
    }

    private func renewableMounts(of record: ContainerRecord) async -> [ContainerMount] {
        guard record.specification.volumeOwner != nil, record.specification.labels[StackLabel.name] != nil else {
            return []
        }
        let mounts = record.specification.mounts.filter { mount in
            mount.volume?.isAnonymous == true && mount.volume?.skipsImageContent != true
                && mount.volumeName.map(volumes.isPlain) == true
        }
        guard !mounts.isEmpty, await server(in: record) == nil else { return [] }
        return mounts
    }

    private func compare(_ name: String, at target: String, with record: ContainerRecord) async throws {
        guard let volume = volumes.volume(name) else { return }
        let (root, data) = (paths(record.id).root, volumes.local.data(name))
        let (known, filled) = (Self.comparedFiles(of: volume, record), volume.labels[Label.volumeFilled.name])
        // Earlier versions have noted nothing. The root of the running task shows what its image has at the path.
        let running = containerVolumes.mounting(name).first.map { paths($0).root }
        let (files, first, isNew) = try await runOnThread(named: "volume-compare") {
            let files = try known ?? Self.digest(of: target, in: root)
            let isNew = try Files.list(data).isEmpty
            guard files != nil, !isNew else { return (files, isNew ? files : filled, isNew) }
            return (files, try filled ?? running.map { try Self.digest(of: target, in: $0) ?? "" } ?? files, false)
        }
        try await volumes.relabel(name) { labels in
            labels[Label.volumeFilled.name] = first
            labels[Label.volumeCompared.name] = files.map { "\(Self.imageName(of: record)) \($0)" }
            labels[Label.outdated.name] = files == nil || files == first ? nil : "\(volume.owner ?? ""):\(target)"
            if isNew { labels[Label.volumeRenewal.name] = Self.renewalMark(of: volume, record) }
        }
    }

    /// - Returns: the name of the volume that has the data now.
    private func setDataAside(of volume: Volume) async throws -> String {
        let aside = volumes.aside(volume, as: .replaced, at: time.wall)
        try await containerVolumes.install(aside, from: nil)
        try await exchangeData(of: volume.name, with: aside.name)
        return aside.name
    }

    /// Gives a volume the data that it had before a renewal. The volume that was set aside keeps the later data.
    ///
    /// - Returns: the value of `Label.volumeFilled` for that data; nil if it is gone or in use.
    private func returnData(of volume: Volume, before request: String) async throws -> String? {
        let words = (volume.labels[Label.volumePrevious.name] ?? "").words.map(String.init)
        guard words.count >= 3, words[0] == request, words[1] != volume.name else { return nil }
        let (aside, directory, filled) = (words[1], words[2], words.dropFirst(3).first ?? "")
        // The daemon may have stopped between the exchange and the change of the labels.
        if try inode(of: volume.name) == directory { return filled }
        await volumes.locks.enter(aside)
        defer { volumes.locks.leave(aside) }
        guard volumes.volume(aside) != nil, containerVolumes.holds[aside] == nil,
            containerVolumes.users(of: aside).isEmpty, (try? inode(of: aside)) == directory
        else { return nil }
        try await exchangeData(of: volume.name, with: aside)
        return filled
    }

    /// The two volumes exchange their directories. So the data belongs to a volume at any moment, and a running task
    /// keeps its files.
    private func exchangeData(of name: String, with otherName: String) async throws {
        let (data, other) = (volumes.local.data(name), volumes.local.data(otherName))
        try await runOnThread(named: "volume") {
            // 2 is RENAME_EXCHANGE.
            try checked(cl_renameat2(AT_FDCWD, data, AT_FDCWD, other, 2), "renameat2", data)
            try Files.syncDirectory(Files.parent(of: data))
        }
    }

    private func inode(of volume: String) throws -> String {
        let path = volumes.local.data(volume)
        var status = stat()
        try checked(stat(path, &status), "stat", path)
        return "\(status.st_ino)"
    }

    /// Nil if the root has no files at the path.
    private static func digest(of path: String, in root: String) throws -> String? {
        guard let directory = try RootDirectory(path: root).openDirectory(path) else { return nil }
        let manifest = try FileManifest(of: directory.rawValue)
        _ = consume directory
        return manifest.entries.values.contains { $0.type != S_IFDIR } ? manifest.contentDigest : nil
    }

    /// The digest of the files that the container's image has for the volume; nil if it has none, or was not compared
    /// last.
    private static func comparedFiles(of volume: Volume, _ record: ContainerRecord) -> String? {
        volume.labels[Label.volumeCompared.name]?.after(bytes: imageName(of: record) + " ").map(String.init)
    }

    private static func imageName(of record: ContainerRecord) -> String { String(record.image.description.suffix(16)) }

    private static func request(of record: ContainerRecord) -> String? {
        record.specification.labels[ContainerSpec.renewalLabel].map(shortDigest)
    }

    private static func shortDigest(_ request: String) -> String { Digest.hex(Digest.sha256(request).prefix(8)) }

    /// Nil for a volume that has neither seen a request nor come from elsewhere.
    private static func renewalMark(of volume: Volume, _ record: ContainerRecord) -> String? {
        let words = [request(of: record), volume.arrivedBy]
        return words == [nil, nil] ? nil : words.map { $0 ?? "" }.joined(separator: " ")
    }
}
