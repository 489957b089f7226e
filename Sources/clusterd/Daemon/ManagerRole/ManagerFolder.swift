import HTTP
import Model
import Platform
import Raft

/// The folder with a manager's replicated state, its log and its vote. Each of a node's lives as a manager has one of its own.
///
/// A member of the Raft group that starts with an empty log votes as if it had acknowledged nothing, and so can help to elect a
/// leader that lacks acknowledged writes. A marker beside the folder says whether there was one.
struct ManagerFolder: Sendable {
    private static let prefix = "manager-"
    /// Stands before the folder's name in the marker until there is a state.
    private static let beginning = "new "

    let path: String
    private let name: String
    private let dataDirectory: String

    init(of identity: NodeIdentity, in dataDirectory: String) {
        name = Self.prefix + identity.nodeID + (identity.incarnation.map { "-\($0)" } ?? "")
        path = "\(dataDirectory)/\(name)"
        self.dataDirectory = dataDirectory
    }

    /// Checks that the folder still has the files of a manager that had a state. Only one that was about to begin may have none.
    ///
    /// - Throws: `ConfigurationError` where it has none any more.
    func checkPresence() throws {
        if Files.exists(Self.vote(in: path)) {
            if !Files.exists(path + "/state.db") {
                Logger("manager").warning("the state database is missing, rebuilding it from the log", ["folder": path])
            }
            return
        }
        let known = try? Files.readText(Self.marker(in: dataDirectory), limit: 4_096).trimmed
        if known == Self.beginning + name { return }
        // If there is a log and no marker, Raft reports what is missing.
        let names = (try? Files.list("\(path)/raft")) ?? []
        guard known == name || !names.contains(where: { $0.hasPrefix("segment-") }) else { return }
        throw refusal("the state of this manager is missing (\(Self.vote(in: path)))")
    }

    /// Notes that the node is about to become a manager that has no state yet: before its identity says that it is one.
    func noteBeginning() throws { try mark(Self.beginning + name) }

    /// Notes that the manager has a state from now on.
    func notePresence() throws { try mark(name) }

    /// Notes that nothing in the folder is needed without an identity: its cluster is being made, restored or left.
    func disclaim() throws { try Files.replace(Self.disclaimer(in: path), with: [], mode: 0o600) }

    /// To be called before the identity is removed: after a crash, the folder is not in the way of another cluster.
    func prepareRemoval() {
        // A full disk keeps nobody from leaving.
        if Files.isDirectory(path) { try? disclaim() }
    }

    /// Notes that the node's identity names the folder's cluster, which is therefore kept.
    func claim() throws {
        let file = Self.disclaimer(in: path)
        if Files.exists(file) { try Files.unlinkDurably(file) }
    }

    private func mark(_ text: String) throws {
        let marker = Self.marker(in: dataDirectory)
        if (try? Files.read(marker, limit: 4_096)) != Array(text.utf8) {
            try Files.replace(marker, with: Array(text.utf8), mode: 0o600)
        }
    }

    /// Opens something of the folder.
    ///
    /// - Throws: `ConfigurationError` that names the damaged file and says what to do.
    nonisolated(nonsending) func opening<T>(_ body: () async throws -> T) async throws -> T {
        do { return try await body() } catch let error as RaftError where error.code == .corrupted {
            throw refusal("the state of this manager in \(path)/raft is corrupt: \(error.message)")
        }
    }

    private func refusal(_ what: String) -> ConfigurationError {
        ConfigurationError(
            "\(what). The manager does not start, because the cluster could lose acknowledged changes. If files of \(path) "
                + "were moved, move them back. Otherwise replace this manager: run 'clusterctl node demote' and 'clusterctl node rm' "
                + "for this node on another manager, move \(dataDirectory)/identity.json and \(dataDirectory)/manager-* away here, "
                + "and join again. Tasks with volumes on this node wait for it. "
                + "If this is the only manager, start clusterd once with --force-new-cluster. If that fails too, restore a backup "
                + "with 'clusterctl manager restore'")
    }

    private static func disclaimer(in folder: String) -> String { "\(folder)/unclaimed" }

    private static func marker(in dataDirectory: String) -> String { "\(dataDirectory)/state-folder" }

    /// Written last when a state is made, and first when one is opened.
    private static func vote(in folder: String) -> String { "\(folder)/raft/vote" }

    /// Forgets the replicated state and the log of a node durably, those of former lives too. The life that it has as a manager now
    /// is kept, and so is the last folder that was outdated, under another name.
    static func removeFormer(of identity: NodeIdentity, in dataDirectory: String) throws {
        guard identity.role == .manager else { return try removeAll(of: identity, in: dataDirectory) }
        let present = ManagerFolder(of: identity, in: dataDirectory).path
        let aside = "\(dataDirectory)/\(prefix)\(identity.nodeID)-outdated"
        for path in try paths(of: identity, in: dataDirectory)
        where path != present && path != aside && Files.exists("\(path)/raft/\(FolderMark.outdated.name)") {
            if Files.exists(aside) { try Files.remove(aside) }
            try Files.rename(path, to: aside)
        }
        try remove(of: identity, in: dataDirectory, besides: [present, aside])
    }

    /// The same for all of its lives.
    static func removeAll(of identity: NodeIdentity, in dataDirectory: String) throws {
        try Files.unlinkDurably(marker(in: dataDirectory))
        try remove(of: identity, in: dataDirectory, besides: [])
    }

    private static func paths(of identity: NodeIdentity, in dataDirectory: String) throws -> [String] {
        let first = prefix + identity.nodeID
        return try Files.list(dataDirectory).filter { $0 == first || $0.hasPrefix(first + "-") }
            .map { "\(dataDirectory)/\($0)" }
    }

    private static func remove(of identity: NodeIdentity, in dataDirectory: String, besides kept: [String]) throws {
        for path in try paths(of: identity, in: dataDirectory) where !kept.contains(path) {
            try Files.remove(path)
            // Otherwise it is back after a power failure, without the identity that it goes with.
            try Files.syncDirectory(dataDirectory)
        }
    }

    /// Removes what a crash left of clusters that were being made, restored or left, on a node that has no identity.
    static func removeUnclaimed(in dataDirectory: String) throws {
        for name in try Files.list(dataDirectory) where name.hasPrefix(prefix) {
            let folder = "\(dataDirectory)/\(name)"
            let marker = disclaimer(in: folder)
            guard Files.exists(marker) else { continue }
            // The marker last: the next start goes on where this one is cut short.
            for path in try Files.list(folder).map({ "\(folder)/\($0)" }) where path != marker {
                try Files.remove(path)
            }
            try Files.remove(folder)
        }
    }

    /// - Throws: `HTTPError` 409 where a node that is in no cluster has the state of one.
    static func refuseBesideFormerState(in dataDirectory: String) throws {
        let folders = try Files.list(dataDirectory).filter { $0.hasPrefix(prefix) }.map { "\(dataDirectory)/\($0)" }
        guard let folder = folders.sorted().first(where: { Files.exists(vote(in: $0)) }) else { return }
        throw HTTPError(
            .conflict,
            "\(folder) has the state of a cluster, but \(dataDirectory)/identity.json is missing. "
                + "To bring that cluster back, restore the file from a copy, or run 'clusterctl manager restore' with "
                + "a backup. To make a new cluster, move the directory away first.")
    }
}
