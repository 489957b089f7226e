import Access
import HTTP
import Model
import Platform
import Store

/// The state as a file, and back. Docker has no word for it: `GET /swarm/backup` is answered by the manager that is asked, of
/// its own copy; `POST /swarm/restore` and `/swarm/recover` by a node that is in no cluster. Any node answers `POST /swarm/backups`,
/// which lists the backups in a target.
struct BackupRoutes: Sendable {
    let node: LocalNode

    func register(in routes: inout APIRoutes) {
        routes.node.get("/swarm/backup", .admin(.cluster, .all)) { _ in
            let backup = try await node.managerRole().backup()
            var headers: HTTPHeaders = ["Content-Type": "application/octet-stream"]
            headers[BackupHeaders.cluster] = backup.header.clusterID
            headers[BackupHeaders.revision] = "\(backup.header.revision)"
            // What keeps the copy from being known as the leader's: no line can break in a header.
            headers[BackupHeaders.doubt] = backup.doubt.map { $0.replacing("\n", with: " ") }
            return HTTPResponse(.ok, headers: headers, body: .stream(of: backup.pieces))
        }
        routes.node.change(.post, "/swarm/restore", .admin(.cluster, .all)) { request in
            let (advertise, dataPath) = (request.query["advertiseAddr"], request.query["dataPathAddr"])
            return try .json(await node.restore(request.body, advertise: advertise, dataPath: dataPath))
        }
        routes.node.post("/swarm/backups", .admin(.cluster, .all)) { request in
            let stored = try StoredCluster(try await request.decode(RecoveryRequest.self), volumes: node.volumes)
            return try .json(await stored.backups())
        }
        routes.node.change(.post, "/swarm/recover", .admin(.cluster, .all)) { request in
            try .json(await node.recover(try await request.decode(RecoveryRequest.self)))
        }
    }
}
