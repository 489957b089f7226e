import DockerAPI
import HTTP
package import Model
import Platform
package import Store

/// How the names in the cluster's registry change. Pure.
package enum RepositoryWrites {
    enum Limits {
        static let manifests = 100_000
        /// How long a manifest stays that has lost its last tag, or never had one.
        static let untagged: Duration = .seconds(7 * 86_400)
        /// Such manifests that go with one change.
        static let removals = 50
    }

    /// False if there was nothing to remove.
    package static func apply(_ change: RepositoryChange, to transaction: inout Transaction) throws -> Bool {
        switch change {
        case .put(let manifest, let repository, let tag):
            try put(manifest, as: tag, in: repository, &transaction)
            removeUntagged(from: &transaction)
            return true
        case .remove(let reference, let repository):
            if transaction.get(RepositoryManifest.self, RepositoryManifest.id(of: reference, in: repository)) != nil {
                transaction.delete(RepositoryManifest.self, RepositoryManifest.id(of: reference, in: repository))
                return true
            }
            return try untag(reference, of: repository, &transaction)
        }
    }

    private static func put(
        _ manifest: ManifestSummary, as tag: String?, in repository: String, _ transaction: inout Transaction
    ) throws {
        let id = RepositoryManifest.id(of: manifest.digest, in: repository)
        guard
            transaction.get(RepositoryManifest.self, id) != nil
                || transaction.snapshot.count(RepositoryManifest.self) < Limits.manifests
        else {
            throw HTTPError(
                .conflict, "the registry has the maximum of \(Limits.manifests) manifests. Delete some first")
        }
        var row =
            transaction.get(RepositoryManifest.self, id)
            ?? RepositoryManifest(manifest, in: repository, at: transaction.now)
        if let tag, !row.tags.contains(tag) {
            _ = try untag(tag, of: repository, &transaction)
            row.tags = (row.tags + [tag]).sorted()
            row.untaggedSince = nil
        } else if row.tags.isEmpty {
            // Whoever sends it again needs it.
            row.untaggedSince = transaction.now
        }
        try transaction.put(row)
    }

    private static func untag(_ tag: String, of repository: String, _ transaction: inout Transaction) throws -> Bool {
        guard var row = transaction.snapshot.manifest(tagged: tag, in: repository) else { return false }
        row.tags.removeAll { $0 == tag }
        if row.tags.isEmpty { row.untaggedSince = transaction.now }
        try transaction.put(row)
        return true
    }

    /// Removes what nobody can have named for a while, unless a list needs it or it is about another manifest.
    private static func removeUntagged(from transaction: inout Transaction) {
        let (end, snapshot) = (transaction.now + (.zero - Limits.untagged), transaction.snapshot)
        let old = snapshot.indexed(RepositoryManifest.self, by: RepositoryIndexes.untagged, RepositoryIndexes.untagged)
            .lazy.filter { row in
                guard let since = row.untaggedSince, since < end else { return false }
                let lists = snapshot.indexed(
                    RepositoryManifest.self, by: RepositoryIndexes.list, row.digest)
                let subject = row.subject.flatMap {
                    snapshot.get(RepositoryManifest.self, RepositoryManifest.id(of: $0, in: row.repository))
                }
                return subject == nil && !lists.contains { $0.repository == row.repository }
            }
        for row in old.prefix(Limits.removals) { transaction.delete(RepositoryManifest.self, row.id) }
    }
}
