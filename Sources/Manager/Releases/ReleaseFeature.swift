package import ControlAPI
import Dispatcher
package import Model
package import Planning
import Platform
package import Store

/// The releases and settings of stacks, their previews and their sleep, and the updates of their images.
package struct ReleaseFeature: LeaderFeature {
    /// The lines of the rollouts. Nil without a term.
    private(set) var rolloutLogs: RolloutLogs?
    /// Nil without a term, or without registries.
    private(set) var imageWatch: ImageWatch?
    /// Nil without a term, and where no registry can be asked.
    private(set) var registries: RegistryQuestions?
    package private(set) var loops: [Loop] = []

    /// - Parameter announce: sends the summary of newer images, and returns whether the receivers have got it.
    package init(
        _ term: LeaderTerm?, registries: RegistryQuestions?, announce: @escaping @Sendable (String) async -> Bool
    ) {
        guard let term else { return }
        let releases = ReleaseLoop(api: term.api, clock: term.clock, logs: RolloutLogs())
        let watch = registries.map { ImageWatch(api: term.api, registries: $0, announce: announce) }
        let sleep = SleepLoop(
            store: term.store, proposer: term.proposer, clock: term.clock, proxies: term.dispatcher.proxies)
        (rolloutLogs, imageWatch) = (releases.logs, watch)
        self.registries = registries
        loops = [
            releases.run, { await watch?.run() }, sleep.run, CopyRecordLoop(api: term.api).run,
            KeptVariables(api: term.api).run, PreviewProtections(api: term.api).run, TeamLabels(api: term.api).run,
        ]
    }

    package func register(in leader: inout LeaderRoutes) {
        ReleaseRoutes.register(in: &leader)
        StackSettingsRoutes.register(in: &leader)
        StackUpgradeRoutes.register(in: &leader)
        StagingRoutes.register(in: &leader)
        StackRestoreRoutes.register(in: &leader)
        StackKeyRoutes.register(in: &leader)
        OwnerRoutes.register(in: &leader)
        NetworkGrants.register(in: &leader)
        GitRelayRoutes.register(in: &leader)
        AppRoutes.register(in: &leader)
        BuilderRoutes.register(in: &leader)
    }

    package func check(_ spec: ServiceSpec) throws {
        try spec.checkSleepLabel()
        try ImageUpdatePolicy.check(spec)
        try StackKeyRules.check(spec)
    }

    package func check(_ service: Service, after former: Service?, in view: AccessView) throws {
        if !service.spec.isStopped, let stack = service.spec.stack {
            try view.snapshot.refuseWhileRestoring(stack)
            if service.spec.isOneTimeCommand { try view.snapshot.refuseMixedData(in: stack) }
        }
        try PreviewRules.check(service.spec, view.snapshot)
        try StagingRules.check(service.spec, view.snapshot)
        try StackKeyRules.check(service.spec, after: former?.spec, in: view)
    }

    package func noteRemoval(of service: Service, in transaction: inout Transaction) throws {
        try transaction.noteRemoval(of: service)
    }
}
