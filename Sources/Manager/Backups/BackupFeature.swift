package import ControlAPI
import Dispatcher
import HTTP
package import Model
package import Planning
import Platform
package import Store

/// Backups of the cluster and its volumes, and the drills that restore them.
package struct BackupFeature: LeaderFeature {
    /// Nil without a term, or without a storage.
    private(set) var backups: BackupLoop?
    private var drills: DrillLoop?

    /// - Parameters:
    ///   - storage: nil makes no backups.
    ///   - drillNodes: nil asks the nodes of the term.
    package init(
        _ term: LeaderTerm?, storage: (any BackupStorage)?, drillNodes: (any DrillNodes)?,
        registries: RegistryQuestions?
    ) {
        guard let term else { return }
        let nodes = BackupLoop.Nodes(
            isConnected: { await term.dispatcher.connection(of: $0) != nil },
            lookUpImages: { await term.api.operations.lookUpImages(named: $0, digests: $1) }, registries: registries)
        backups = storage.map {
            BackupLoop($0, store: term.store, proposer: term.proposer, clock: term.clock, nodes: nodes)
        }
        let drillNodes = drillNodes ?? term.nodeClient.map { RemoteDrillNodes(store: term.store, client: $0) }
        drills = drillNodes.map { DrillLoop(api: term.api, nodes: $0, verifier: backups?.verifier) }
    }

    package var loops: [Loop] { [{ await backups?.run() }, { await drills?.run() }] }

    /// The backups' copies of the state.
    package func archive(in snapshot: Snapshot) throws -> BackupArchive {
        guard let verifier = backups?.verifier else { throw HTTPError.notLeading }
        return BackupArchive(verifier: verifier, repository: try snapshot.backupRepository(.cluster))
    }

    package func register(in leader: inout LeaderRoutes) {
        DataRoutes.register(in: &leader)
        BackupRoutes.register(in: &leader)
        DrillRoutes.register(in: &leader)
    }

    package func check(_ service: Service, after former: Service?, in view: AccessView) throws {
        let allowed = max(BackupCommands.usualTimeout, (try? former?.spec.backupTimeout()) ?? .zero)
        guard try service.spec.backupTimeout() > allowed else { return }
        try view.check(.admin, .service, with: service.spec.labels, for: "a \(Label.backupTimeout) above 30m")
    }
}
