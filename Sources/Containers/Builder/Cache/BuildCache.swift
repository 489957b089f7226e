import CLinux
import Engine
import FoundationEssentials
import Glibc
import Images
import Platform
import Synchronization

/// Results of earlier builds by the keys of their steps, and the folders of `RUN --mount=type=cache`.
///
/// A layer's blob is here by a second name (link(2)): it takes no space as long as an image has it, and outlives the image. Calls block.
final class BuildCache: Sendable {
    /// The result of a step.
    struct Entry: Codable, Sendable {
        /// Nil if it changed nothing.
        var layer: ImageStore.StepLayer?
        /// When it was made, as images write it.
        var created: String
        /// The instruction.
        var text: String
        /// The key that images record for the step; nil in entries of earlier versions.
        var key: String?
    }

    /// One entry, or one folder, as users see it.
    struct Item: Sendable {
        var id: String
        var text: String
        var isFolder: Bool
        /// An image has it too.
        var isShared: Bool
        var bytes: Int64
        var createdAt: Timestamp
        var usedAt: Timestamp

        /// The kind of entry in BuildKit's words.
        var type: String { isFolder ? "exec.cachemount" : "regular" }
    }

    /// Bytes of an entry's file.
    private static let entryLimit = 1 << 20
    /// Beyond it, what was not used for the longest time goes after a build.
    static let byteLimit: Int64 = 20 << 30

    /// Begins the name of a folder that is being removed.
    private static let removedPrefix = "gone-"

    private let directory: String
    let locks = NameLocks()
    private let foldersInUse = Mutex<[String: Int]>([:])

    /// - Parameter directory: made when there is something to keep.
    init(directory: String) { self.directory = directory }

    private func path(_ key: BuildKey) -> String { "\(directory)/steps/\(key.text)" }
    private func blob(_ digest: ContentDigest) -> String { "\(directory)/blobs/\(digest.hex)" }

    // MARK: Steps

    /// The result of a step by its key; its layer is in the store then. Call it within `ImageStore.receiving`.
    func find(_ key: BuildKey, in content: ContentStore) -> Entry? {
        guard let bytes = try? Files.read(path(key), limit: Self.entryLimit),
            let entry = try? JSON.decode(Entry.self, from: bytes)
        else { return nil }
        if let layer = entry.layer, !bringBack(layer.blob, to: content) { return nil }
        utimensat(AT_FDCWD, path(key), nil, 0)
        return entry
    }

    /// Whether the store has a blob, or has it again. Call it within `ImageStore.receiving`.
    func bringBack(_ digest: ContentDigest, to content: ContentStore) -> Bool {
        // What no image names is collected, also between these two calls.
        for _ in 0..<3 where !content.contains(digest) { _ = link(blob(digest), content.path(digest)) }
        return content.contains(digest)
    }

    /// Remembers what a step has made. A cache that cannot be written makes no build fail.
    func store(_ entry: Entry, as keys: [BuildKey], from content: ContentStore) {
        do {
            for folder in ["steps", "blobs"] { try Files.createDirectories("\(directory)/\(folder)", mode: 0o700) }
            if let layer = entry.layer, link(content.path(layer.blob), blob(layer.blob)) != 0, errno != EEXIST {
                throw SystemError.last("link", blob(layer.blob))
            }
            let bytes = try JSON.encode(entry)
            for key in keys {
                let draft = "\(path(key)).\(Identifier.randomHex(bytes: 4))"
                try Files.write(draft, bytes, mode: 0o600)
                try Files.rename(draft, to: path(key))
            }
        } catch {
            Logger("build").warning("cannot keep the result of a step", ["error": String(describing: error)])
        }
    }

    // MARK: Folders

    /// The folder of that name, for a step's container; `release` gives it back.
    func folder(_ name: String, mode: UInt32, user: UInt32, group: UInt32) throws -> String {
        let id = BuildKey([name]).text
        let path = "\(directory)/folders/\(id)"
        foldersInUse.withLock { $0[id, default: 0] += 1 }
        if !Files.exists(path) {
            try Files.createDirectories("\(directory)/folders", mode: 0o711)
            if mkdir(path, 0o700) == 0 {
                try checked(chown(path, user, group), "chown", path)
                try checked(chmod(path, mode), "chmod", path)
            } else if errno != EEXIST {
                throw SystemError.last("mkdir", path)
            }
        }
        utimensat(AT_FDCWD, path, nil, 0)
        return path
    }

    func release(_ name: String) {
        let id = BuildKey([name]).text
        foldersInUse.withLock { folders in
            folders[id, default: 1] -= 1
            if folders[id] == 0 { folders[id] = nil }
        }
    }

    // MARK: Removal

    /// All that is here; what was used last comes first.
    func items() -> [Item] {
        var items: [Item] = []
        for name in (try? Files.list(directory + "/steps")) ?? [] {
            var status = stat()
            guard let bytes = try? Files.read("\(directory)/steps/\(name)", limit: Self.entryLimit),
                let entry = try? JSON.decode(Entry.self, from: bytes),
                stat("\(directory)/steps/\(name)", &status) == 0
            else { continue }
            var file = stat()
            let hasBlob = entry.layer.map { stat(blob($0.blob), &file) == 0 } ?? false
            items.append(
                Item(
                    id: name, text: entry.text, isFolder: false, isShared: hasBlob && file.st_nlink > 1,
                    bytes: hasBlob ? Int64(file.st_size) : 0, createdAt: Timestamp(entry.created) ?? Self.time(status),
                    usedAt: Self.time(status)))
        }
        for name in (try? Files.list(directory + "/folders")) ?? [] {
            var status = stat()
            guard stat("\(directory)/folders/\(name)", &status) == 0 else { continue }
            items.append(
                Item(
                    id: name, text: "RUN --mount=type=cache", isFolder: true, isShared: false,
                    bytes: (try? TreeSize.bytes(of: "\(directory)/folders/\(name)")) ?? 0, createdAt: Self.time(status),
                    usedAt: Self.time(status)))
        }
        return items.sorted { $0.usedAt > $1.usedAt }
    }

    private static func time(_ status: stat) -> Timestamp {
        Timestamp(seconds: Int64(status.st_mtim.tv_sec), nanoseconds: Int32(truncatingIfNeeded: status.st_mtim.tv_nsec))
    }

    /// Removes what is not in use and `mayGo`; answers their IDs and the bytes that are free now.
    func remove(where mayGo: (Item) -> Bool) -> (ids: [String], bytes: Int64) {
        var (ids, bytes) = ([String](), Int64(0))
        for item in items() where mayGo(item) {
            if item.isFolder {
                let removed = "\(directory)/\(Self.removedPrefix)\(item.id)"
                let isFree = foldersInUse.withLock { folders in
                    guard folders[item.id] == nil else { return false }
                    return (try? Files.rename("\(directory)/folders/\(item.id)", to: removed)) != nil
                }
                guard isFree, (try? removeTree(removed)) != nil else { continue }
                bytes += item.bytes
            } else {
                guard (try? Files.unlink("\(directory)/steps/\(item.id)")) != nil else { continue }
            }
            ids.append(item.id)
        }
        return (ids, bytes + removeUnusedBlobs())
    }

    /// Removes blobs that no entry names.
    private func removeUnusedBlobs() -> Int64 {
        var (used, bytes) = (Set<String>(), Int64(0))
        for name in (try? Files.list(directory + "/steps")) ?? [] {
            guard let data = try? Files.read("\(directory)/steps/\(name)", limit: Self.entryLimit),
                let entry = try? JSON.decode(Entry.self, from: data), let layer = entry.layer
            else { continue }
            used.insert(layer.blob.hex)
        }
        // The kernel's clock, because it is compared with the times of files.
        let now = Glibc.time(nil)
        for name in (try? Files.list(directory + "/blobs")) ?? [] where !used.contains(name) {
            var status = stat()
            // A build that stores one writes its entry right afterwards.
            guard stat("\(directory)/blobs/\(name)", &status) == 0,
                status.st_ctim.tv_sec < now - 1 || status.st_nlink == 1
            else { continue }
            if unlink("\(directory)/blobs/\(name)") == 0, status.st_nlink == 1 { bytes += Int64(status.st_size) }
        }
        return bytes
    }

    /// The paths of folders whose removal was interrupted.
    func interruptedRemovals() -> [String] {
        ((try? Files.list(directory)) ?? []).filter { $0.hasPrefix(Self.removedPrefix) }.map { "\(directory)/\($0)" }
    }

    /// Removes entries that were last used before `end`, the oldest first, until about so many bytes are free.
    func shrink(by bytes: Int64, unusedSince end: Timestamp) -> Int64 {
        var (left, chosen) = (bytes, Set<String>())
        // A layer that an image shares frees nothing.
        for item in items().reversed() where left > 0 && item.bytes > 0 && !item.isShared && item.usedAt < end {
            chosen.insert(item.id)
            left -= item.bytes
        }
        return chosen.isEmpty ? 0 : remove { chosen.contains($0.id) }.bytes
    }

    /// Keeps the cache below its limit.
    func trim() {
        var total: Int64 = 0
        let tooOld = Set(
            items().filter { item in
                total += item.bytes
                return total > Self.byteLimit
            }.map(\.id))
        if !tooOld.isEmpty { _ = remove { tooOld.contains($0.id) } }
    }
}
