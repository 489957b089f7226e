import HTTP
import Platform
import Store

/// `/v1/snapshot`, on the leader.
struct SnapshotRoutes {
    let cluster: any DiscoveryCluster

    nonisolated(nonsending) func save() async throws -> DiscoveryAnswer {
        try await cluster.confirmLeadership()
        let (snapshot, catalog) = (cluster.store.snapshot, cluster.catalog?.keeper.current ?? Catalog())
        let servers = cluster.servers
        return try await LargeReads.run {
            let content = try DiscoverySnapshot.content(of: snapshot, catalog)
            var answer = DiscoveryAnswer(
                index: snapshot.revision,
                body: try SnapshotArchive.pack(content, meta: Self.meta(snapshot.revision, servers, content.count)))
            answer.contentType = "application/x-gzip"
            return answer
        }
    }

    /// As Go writes `raft.SnapshotMeta`.
    private static func meta(_ revision: UInt64, _ servers: [ClusterServer], _ size: Int) -> [UInt8] {
        var json = JSONWriter()
        json.object { json in
            json.member("Version", 1)
            json.member("ID", "martlet-\(revision)")
            json.member("Index", revision)
            json.member("Term", 1)
            json.name("Peers")
            json.raw("null")
            json.name("Configuration")
            json.object { json in
                json.name("Servers")
                json.list(servers) { json, server in
                    json.object { json in
                        json.member("Suffrage", server.isVoter ? 0 : 1)
                        json.member("ID", server.id)
                        json.member("Address", server.address)
                    }
                }
            }
            json.member("ConfigurationIndex", 0)
            json.member("Size", size)
        }
        return json.bytes
    }

    /// Lets one snapshot through at a time: each has its archive in memory several times over, and two would mix their
    /// keys.
    private static let place = Gate(width: 1)

    /// In steps of a thousand keys. What fails between two of them can be done again.
    nonisolated(nonsending) func restore(_ request: HTTPRequest) async throws -> DiscoveryAnswer {
        await Self.place.enter()
        defer { Self.place.leave() }
        let archive = try await request.body.collect(upTo: DiscoverySnapshot.Limits.bytes)
        let snapshot = cluster.store.snapshot
        let (wanted, commands) = try await runOnThread(named: "snapshot") {
            let wanted = try DiscoverySnapshot(parsing: SnapshotArchive.unpack(archive))
            return (wanted, try wanted.commands(for: snapshot.part(KeyValueState.self)))
        }
        // Keys come last: all else may be refused.
        if let queries = wanted.queries { try await QueryRoutes(cluster: cluster).restore(queries) }
        if let catalog = cluster.catalog {
            try await catalog.keeper.reach(revision: snapshot.revision)
            let changes = try wanted.changes(for: snapshot, catalog.keeper.current)
            if !changes.isEmpty { try await catalog.write(changes) }
        }
        for operations in commands {
            let (_, output) = try await cluster.propose(TransactionCommand.command(operations))
            if let failure = try TransactionResult(decoding: output).failures.first {
                throw HTTPError(.internalServerError, "the snapshot was restored in part: \(failure.what)")
            }
        }
        return DiscoveryAnswer(index: cluster.store.revision)
    }
}
